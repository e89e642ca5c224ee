// Decisions: buttons that work once, and marked changes in edited text.

// Disables all buttons, because a second press could reach the next request.
document.addEventListener('submit', ({ target: form, submitter }) => {
  if (form.method !== 'post') return;
  // The browser reads the form after this event, without the disabled buttons.
  setTimeout(() => {
    for (const button of document.querySelectorAll('main button')) button.disabled = true;
    if (submitter?.dataset.busy) submitter.textContent = submitter.dataset.busy;
  });
});

// Going back to the answer to a form, or reloading it, opens the request instead of sending the form again.
const address = document.querySelector('[data-address]')?.dataset.address;
if (address && location.search === '') history.replaceState(null, '', address);

// Pages that the browser kept for its back button may be outdated.
addEventListener('pageshow', ({ persisted }) => persisted && location.reload());

// The sheets for a rejection and for changes start with the comment.
const comment = document.querySelector('#decide [name=reason]');
for (const sheet of document.querySelectorAll('#reject, #changes')) {
  const text = sheet.querySelector('textarea');
  // The second half of a double tap lands on the sheet, and would take the focus away from its field.
  sheet.addEventListener('click', () => document.activeElement === sheet && text.focus());
  let copied = '';
  sheet.addEventListener('beforetoggle', ({ newState }) => {
    // "Not this way" leads from one sheet to the other.
    const source = document.querySelector('#reject:popover-open textarea') ?? comment;
    if (newState === 'open' && source && text.value === copied) text.value = copied = source.value;
  });
}

const line = () => document.querySelector('[data-edited]');
// An amount or a date has one line.
const SHORT_KINDS = ['money', 'date', 'word'];
const edited = [];
const removers = [];
attachEditors(document);

/** Also called for the editors that a plan loads later. */
function attachEditors(within) {
  for (const field of within.querySelectorAll('[data-before]')) attachEditor(field);
  for (const box of within.querySelectorAll('[data-kind=row]')) attachRemover(box);
}

function attachEditor(field) {
  edited.push(field);
  const marks = document.createElement('div');
  marks.className = 'marks';
  marks.ariaHidden = 'true';
  field.before(marks);
  field.addEventListener('input', () => {
    showEdits();
    schedulePreview(field);
  });
  const isShort = SHORT_KINDS.includes(field.dataset.kind);
  if (isShort) field.addEventListener('keydown', (event) => event.key === 'Enter' && event.preventDefault());
  if (isShort && field.autofocus) {
    // Selecting takes the focus without scrolling, and the browser then skips its own jump to the error.
    field.scrollIntoView({ block: 'center' });
    field.select();
  }
  const details = field.closest('details');
  let wasPressed = false;
  details.querySelector('summary').addEventListener('click', () => (wasPressed = !details.open));
  details.addEventListener('toggle', () => {
    // A restored edit must not take the focus, which could scroll a new warning out of sight.
    if (!details.open || !wasPressed) return;
    wasPressed = false;
    field.focus();
    // The second half of a double tap lands beside the field, and would take the focus away.
    const keepFocus = (event) => event.detail > 1 && event.preventDefault();
    document.addEventListener('mousedown', keepFocus, { once: true });
    // Otherwise, typing 200 in front of 249.00 would pay 200,249.00.
    if (isShort || (field.dataset.kind === 'text' && /^(?:.{0,40}|\S+)$/.test(field.value))) field.select();
    // A new address must not run into the first one.
    if (field.dataset.kind === 'list' && field.value !== '') {
      field.value = `${field.value.trimEnd()}\n`;
      field.setSelectionRange(field.value.length, field.value.length);
      showEdits();
    }
  });
  details.querySelector('[type=reset]').addEventListener('click', (event) => {
    // The browser would also undo the other fields.
    event.preventDefault();
    field.value = field.dataset.before;
    details.open = false;
    saveDraft(decide);
    showEdits();
    schedulePreview(field);
  });
}

function attachRemover(box) {
  removers.push(box);
  box.addEventListener('input', () => {
    showEdits();
    schedulePreview(box);
  });
}

function isFieldChanged(field) {
  return field.type === 'checkbox' ? field.checked : field.value !== field.dataset.before;
}

function isInRemovedRow(field) {
  return field.closest('.check:has(:checked) + .removable-values') !== null;
}

const PREVIEW_DELAY_MS = 150;
let previewTimer;
let latestPreview = 0;

/** Asks the server what the typed values mean, because it reads them in the same way for the decision. */
function schedulePreview(changed) {
  // The result of the previous text must not pass for that of this one.
  noteOf(changed).classList.add('is-outdated');
  changed.ariaInvalid = null;
  if (changed.dataset.kind === 'text') return;
  const number = (latestPreview += 1);
  clearTimeout(previewTimer);
  previewTimer = setTimeout(() => void showPreview(number), PREVIEW_DELAY_MS);
}

async function showPreview(number) {
  const notes = await fetchNotes().catch(() => undefined);
  if (number === latestPreview) showNotes(notes);
}

async function fetchNotes() {
  const answer = await fetch(`${decide.action}/preview`, {
    method: 'POST',
    headers: { Accept: 'application/json' },
    body: new URLSearchParams(new FormData(decide)),
  });
  return new Map(await answer.json());
}

const NO_PREVIEW = { text: 'The result cannot be shown. Check your connection, or reload the page.', isProblem: true };

function showNotes(notes) {
  for (const field of [...edited, ...removers].filter(({ dataset }) => dataset.kind !== 'text')) {
    const isChanged = isFieldChanged(field);
    const note = notes === undefined && isChanged ? NO_PREVIEW : notes?.get(field.name.slice('edit.'.length));
    noteOf(field).textContent = note?.text ?? '';
    noteOf(field).className = note?.isProblem ? 'edit-note danger' : 'edit-note';
    field.ariaInvalid = note?.isProblem ? 'true' : null;
    // A new currency can make an untouched amount invalid.
    if (note?.isProblem && edited.includes(field)) field.closest('details').open = true;
  }
}

function noteOf(field) {
  return document.getElementById(field.getAttribute('aria-describedby'));
}

const decide = document.querySelector('#decide');

// Shows the edits that came from a draft. After an error, the page has them already, and a preview would replace it.
for (const field of [...edited, ...removers]) {
  const isRestored = isBox(field) ? field.checked !== field.defaultChecked : field.value !== field.defaultValue;
  if (!isRestored || !isFieldChanged(field)) continue;
  if (!isBox(field)) field.closest('details').open = true;
  schedulePreview(field);
}

// Repeats the draft's edits of values that have changed since. For a plan's steps, the server does.
const overtaken = document.querySelector('.overtaken-edits[hidden]');
for (const { name, state, label, base, kind } of overtaken && decide ? readDraft(nameDraft(decide)).values() : []) {
  const field = decide.elements[name];
  if (kind === undefined || field?.dataset.base === base || field?.dataset.before === state) continue;
  const textContent = kind === 'row' ? label : `${label}: ${state}`;
  overtaken.append(Object.assign(document.createElement('p'), { textContent }));
  overtaken.hidden = false;
}

function showEdits() {
  let count = removers.filter((box) => box.checked && !isInRemovedRow(box)).length;
  for (const field of edited) {
    const emptyLine = field.dataset.kind === 'list' && field.value.endsWith('\n') ? '\n' : '';
    const parts = compare(field.dataset.before + emptyLine, field.value);
    const changes = parts.filter(({ isChange }) => isChange).length;
    if (changes > 0 && !isInRemovedRow(field))
      count += SHORT_KINDS.includes(field.dataset.kind) ? Math.min(changes, 1) : changes;
    field.previousSibling.replaceChildren(
      ...parts.map(({ text, isChange }) => {
        if (!isChange) return text;
        const mark = document.createElement(text === '' ? 'del' : 'ins');
        mark.textContent = text;
        return mark;
      }),
      // Keeps the height of an empty last line.
      '\n',
    );
  }
  const text = `Approves your version (${count === 1 ? '1 change' : `${count} changes`})`;
  const asShown = servedBody.querySelector('[data-edited]')?.textContent;
  if (line()) line().textContent = count === 0 ? asShown : text + line().dataset.edited;
}

// Longer texts take too long to compare, so they are marked as one change.
const MAX_WORDS = 2_000;

/** Splits the new text into unchanged and changed parts. */
function compare(before, after) {
  const [old, now] = [before, after].map((text) => text.match(/\s+|[^\s]+/g) ?? []);
  let start = 0;
  while (start < old.length && start < now.length && old[start] === now[start]) start += 1;
  let end = 0;
  while (end < Math.min(old.length, now.length) - start && old.at(-1 - end) === now.at(-1 - end)) end += 1;
  const [was, is] = [old.slice(start, old.length - end), now.slice(start, now.length - end)];
  const middle =
    was.length * is.length > MAX_WORDS ** 2 ? [{ text: is.join(''), isChange: true }] : compareWords(was, is);
  return [
    { text: now.slice(0, start).join(''), isChange: false },
    ...middle,
    { text: now.slice(now.length - end).join(''), isChange: false },
  ];
}

/** Finds the longest common subsequence of the words, and marks all others as changed. */
function compareWords(was, is) {
  const lengths = Array.from({ length: was.length + 1 }, () => new Uint16Array(is.length + 1));
  for (let a = was.length - 1; a >= 0; a -= 1) {
    for (let b = is.length - 1; b >= 0; b -= 1) {
      lengths[a][b] = was[a] === is[b] ? lengths[a + 1][b + 1] + 1 : Math.max(lengths[a + 1][b], lengths[a][b + 1]);
    }
  }
  const parts = [];
  const add = (text, isChange) => {
    if (parts.at(-1)?.isChange === isChange) parts.at(-1).text += text;
    else parts.push({ text, isChange });
  };
  let [a, b] = [0, 0];
  while (a < was.length || b < is.length) {
    if (a < was.length && b < is.length && was[a] === is[b]) {
      add(is[b], false);
      a += 1;
      b += 1;
    } else if (b < is.length && (a === was.length || lengths[a][b + 1] >= lengths[a + 1][b])) {
      add(is[b], true);
      b += 1;
    } else {
      add('', true);
      a += 1;
    }
  }
  return parts;
}

if (edited.length > 0) showEdits();
document.addEventListener('page-updated', () => edited.length > 0 && line() && showEdits());
