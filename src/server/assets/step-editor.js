// The editors of a plan's steps. Each is loaded when it's opened, or when the viewer's draft has something for it.

// Adding up a long plan takes the server too long to do it for each key.
const TOTALS_DELAY_MS = 500;
const DOUBLE_TAP = { ms: 600, pixels: 24 };
const editorSlots = new Map([...document.querySelectorAll('[data-editor]')].map((slot) => [slot.dataset.editor, slot]));

if (editorSlots.size > 0) {
  document.addEventListener('click', (event) => {
    const button = event.target.closest('.edit-step');
    if (!button) return;
    event.preventDefault();
    if (event.detail > 0) ignoreSecondTap(event);
    void openEditor(button);
  });
  let totalsTimer;
  for (const type of ['input', 'click'])
    document.addEventListener(type, ({ target }) => {
      const isEdit = type === 'input' || target.type === 'reset';
      if (!isEdit || !target.closest('[data-editor]')) return;
      clearTimeout(totalsTimer);
      totalsTimer = setTimeout(() => document.dispatchEvent(new Event('step-edited')), TOTALS_DELAY_MS);
    });
  // A form that the server has returned already has what was typed.
  if (document.querySelector('.step-editor')) document.dispatchEvent(new Event('step-edited'));
  else void restoreEditors();
}

/** The editor moves the list, so the second half of a double tap could untick the next step. */
function ignoreSecondTap(first) {
  const ignore = (event) => {
    const distance = Math.hypot(event.clientX - first.clientX, event.clientY - first.clientY);
    if (distance > DOUBLE_TAP.pixels || event.timeStamp - first.timeStamp > DOUBLE_TAP.ms) return;
    event.preventDefault();
    event.stopPropagation();
  };
  const listening = new AbortController();
  const options = { capture: true, signal: listening.signal };
  for (const type of ['mousedown', 'click']) addEventListener(type, ignore, options);
  addEventListener('click', () => listening.abort(), options);
}

async function openEditor(button) {
  button.ariaBusy = 'true';
  const releaseKeys = holdKeys();
  const isLoaded = await loadEditors(button.value).catch(() => false);
  const typed = releaseKeys();
  button.ariaBusy = null;
  // The whole page says what's wrong, for example that the session has ended.
  if (!isLoaded) return decide.requestSubmit(button);
  const slot = editorSlots.get(button.value);
  const field = slot.querySelector('details[open] [data-before]') ?? slot.querySelector('summary');
  field?.focus();
  if (SHORT_KINDS.includes(field?.dataset.kind)) field.select();
  if (typed === '' || !field?.matches('textarea')) return;
  field.setRangeText(typed, field.selectionStart, field.selectionEnd, 'end');
  field.dispatchEvent(new Event('input', { bubbles: true }));
}

/** Collects what is typed while an editor loads, or 12.50 would arrive as 50. Returns a function that ends this. */
function holdKeys() {
  let typed = '';
  const hold = (event) => {
    const { key, target, ctrlKey, metaKey } = event;
    if (ctrlKey || metaKey || target.matches(TEXT_FIELD) || (key.length > 1 && key !== 'Backspace')) return;
    event.preventDefault();
    event.stopPropagation();
    typed = key === 'Backspace' ? typed.slice(0, -1) : typed + key;
  };
  addEventListener('keydown', hold, { capture: true });
  return () => {
    removeEventListener('keydown', hold, { capture: true });
    return typed;
  };
}

async function restoreEditors() {
  let hasEditors = false;
  for (const { name, state: value } of readDraft(nameDraft(decide)).values()) {
    const slot = editorSlots.get(/^(?:edit|editing|units)\.(\d+)/.exec(name)?.[1]);
    if (!slot) continue;
    // Until its editor has arrived, an approval must not lose the edit.
    const field = Object.assign(document.createElement('input'), { type: 'hidden', name, value });
    field.setAttribute('form', decide.id);
    slot.append(field);
    hasEditors = true;
  }
  if (hasEditors && (await loadEditors())) document.dispatchEvent(new Event('step-edited'));
}

/** Shows the editors that the form asks for and the page lacks. Returns false if the server didn't send them. */
async function loadEditors(opened = '') {
  const body = new URLSearchParams([...new FormData(decide), ['open', opened]]);
  const answer = await fetch(`${decide.action}/editors`, { method: 'POST', body }).catch(() => undefined);
  if (!answer?.ok || answer.redirected) return false;
  const fresh = new DOMParser().parseFromString(await answer.text(), 'text/html');
  for (const { dataset, children } of fresh.querySelectorAll('[data-editor]')) {
    const slot = editorSlots.get(dataset.editor);
    if (!slot || slot.querySelector('.step-editor')) continue;
    slot.replaceChildren(...children);
    slot.closest('[hidden]')?.removeAttribute('hidden');
    document.querySelector(`.edit-step[value="${dataset.editor}"]`).hidden = true;
    attachEditors(slot);
    if (slot.querySelector('.edit-note:not(:empty), ins, del, .overtaken-edits:not([hidden])')) unfoldAround(slot);
  }
  restoreDrafts();
  showEdits();
  return true;
}

function unfoldAround(element) {
  for (let fold = element.closest('details'); fold; fold = fold.parentElement.closest('details')) fold.open = true;
}
