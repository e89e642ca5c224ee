// The editors of a plan's steps. Each is loaded when it's opened, or when the viewer's draft has something for it.

// Adding up a long plan takes the server too long to do it for each key.
const TOTALS_DELAY_MS = 500;
const editorSlots = new Map([...document.querySelectorAll('[data-editor]')].map((slot) => [slot.dataset.editor, slot]));

if (editorSlots.size > 0) {
  document.addEventListener('click', (event) => {
    const button = event.target.closest('.edit-step');
    if (!button) return;
    event.preventDefault();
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

async function openEditor(button) {
  button.ariaBusy = 'true';
  const isLoaded = await loadEditors(button.value);
  button.ariaBusy = null;
  // The whole page says what's wrong, for example that the session has ended.
  if (!isLoaded) return decide.requestSubmit(button);
  const field = editorSlots.get(button.value).querySelector('details[open] [data-before], summary');
  field?.focus();
  if (SHORT_KINDS.includes(field?.dataset.kind)) field.select();
}

async function restoreEditors() {
  const draft = JSON.parse(drafts.get(`draft ${decide.action}`) ?? '[]');
  let hasEditors = false;
  for (const [name, value] of draft) {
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
    if (slot.querySelector('.edit-note:not(:empty), ins, del')) unfoldAround(slot);
  }
  showEdits();
  return true;
}

function unfoldAround(element) {
  for (let fold = element.closest('details'); fold; fold = fold.parentElement.closest('details')) fold.open = true;
}
