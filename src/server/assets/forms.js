// Keeps what a person has typed, ticked or chosen in any form until the server has accepted that form, so that it
// survives Back, a reload, a failed network and a new sign-in. Only their own changes are kept, never a whole form.
//
// `data-draft` names a form or a control whose address or name doesn't identify it, and includes a hidden field.
// `data-base` says what a control was showing. Its draft only applies while that stays the same.

// The word that confirms an irreversible action is typed each time.
const KEPT_CONTROLS = `:is(textarea, select, input)[name]:not(
  [hidden], [readonly], [type=password], [type=submit], [name=confirmation], [type=hidden]:not([data-draft]))`;

/** The last state of each control that the script has seen. */
const knownStates = new WeakMap();
/** The form that led to this page, if any. */
const sentForm = JSON.parse(drafts.get('sent') ?? 'null');
drafts.remove('sent');

const [arrival] = performance.getEntriesByType('navigation');
// After a failed network, the next page may be an earlier one, or one whose address was typed.
const isAnswer = sentForm !== null && arrival?.type !== 'back_forward' && document.referrer !== '';
// The server redirects after it has accepted a form, and otherwise answers with a page.
if (isAnswer && arrival?.redirectCount > 0) {
  const draft = readDraft(sentForm.name);
  for (const key of sentForm.keys) draft.delete(key);
  writeDraft(sentForm.name, draft);
}
// A request has several forms, and one decision ends them all.
for (const id of new URLSearchParams(location.search).getAll('decided'))
  writeDraft(`/requests/${encodeURIComponent(id)}`, new Map());

// An unsent form has every value of its request, but only the edited ones are the person's.
for (const field of sentForm ? document.querySelectorAll('[data-sent^="edit."]') : [])
  field.hidden = ![...readDraft(sentForm.name).values()].some(({ name }) => name === field.dataset.sent);

document.addEventListener('input', ({ target }) => saveDraft(target.form));
document.addEventListener('submit', ({ target: form, submitter }) => {
  if (!hasDraft(form)) return;
  saveDraft(form);
  // A request that was left out of its group is still open, and must not come back ticked with the next similar one.
  const sent = listControls(form).filter((control) => !control.matches('.batch-form [name=request]:not(:checked)'));
  const keys = submitter?.matches('[data-keeps-draft]') ? [] : sent.map(nameControl);
  drafts.set('sent', JSON.stringify({ name: nameDraft(form), keys }));
});

// A page that the browser has kept is loaded again, and that isn't the answer to its form.
addEventListener('pageshow', ({ persisted }) => persisted && drafts.remove('sent'));

// Browsers accept spaces in a required field. Catching that here keeps a sheet open, with the message at its field.
document.addEventListener('input', ({ target }) => refuseBlank(target));

restoreDrafts();
document.addEventListener('page-updated', restoreDrafts);

/** Fills in the controls that are new on the page. */
function restoreDrafts() {
  for (const form of [...document.forms].filter(hasDraft)) {
    const draft = readDraft(nameDraft(form));
    const added = listControls(form).filter((control) => !knownStates.has(control));
    const restored = added.filter((control) => restoreControl(control, draft.get(nameControl(control))));
    for (const control of added) knownStates.set(control, readState(control));
    if (restored.length > 0) form.closest('details')?.setAttribute('open', '');
    // A hidden field in the server's answer replaces the one that was sent.
    if (isAnswer && sentForm.name === nameDraft(form) && added.some(({ type }) => type === 'hidden')) saveDraft(form);
  }
  document.dispatchEvent(new Event('drafts-restored'));
}

/** Returns whether that changed the control. */
function restoreControl(control, entry) {
  if (entry === undefined || entry.base !== control.dataset.base || entry.state === readState(control)) return false;
  if (control.type === 'hidden' && isAnswer && sentForm.name === nameDraft(control.form)) return false;
  if (control.matches('select') && ![...control.options].some(({ value }) => value === entry.state)) return false;
  if (isBox(control)) control.checked = entry.state !== '';
  else control.value = entry.state;
  refuseBlank(control);
  return true;
}

function saveDraft(form) {
  if (!hasDraft(form)) return;
  const draft = readDraft(nameDraft(form));
  // One click can change several controls, such as radio buttons or the steps of an item.
  for (const control of listControls(form)) {
    const { name, type, dataset, ariaLabel: label } = control;
    const [key, state] = [nameControl(control), readState(control)];
    if (draft.get(key)?.base !== dataset.base) draft.delete(key);
    if (type !== 'hidden' && state === (knownStates.get(control) ?? state)) continue;
    knownStates.set(control, state);
    const isUndoneEdit = dataset.kind !== undefined && state === (dataset.before ?? '');
    if (isUndoneEdit) draft.delete(key);
    else draft.set(key, { name, state, label, base: dataset.base, kind: dataset.kind });
  }
  writeDraft(nameDraft(form), draft);
}

function refuseBlank(control) {
  if (!control.matches(':is(textarea, input)[name]') || isBox(control)) return;
  const isBlank = control.required && /^\s+$/.test(control.value);
  control.setCustomValidity(isBlank ? "Fill in this field. Spaces alone aren't enough." : '');
}

function hasDraft(form) {
  return viewerId !== undefined && form?.getAttribute('method') === 'post';
}

/** A control named `id` or `action` hides its form's property, so these read attributes. */
function nameDraft(form) {
  const { pathname, search } = new URL(form.getAttribute('action') ?? location.pathname, location.href);
  return form.getAttribute('data-draft') ?? pathname + search;
}

/** A request's sheets share its draft with its decision and its confirmation. */
function nameControl(control) {
  const sheet = control.form.matches('.sheet') ? `${control.form.getAttribute('id')} ` : '';
  return sheet + (control.dataset.draft || (isBox(control) ? `${control.name}=${control.value}` : control.name));
}

function listControls(form) {
  return [...form.elements].filter((control) => control.matches(KEPT_CONTROLS));
}

function isBox({ type }) {
  return type === 'checkbox' || type === 'radio';
}

/** Returns what the control sends. */
function readState(control) {
  return isBox(control) && !control.checked ? '' : control.value;
}

function readDraft(name) {
  return new Map(JSON.parse(drafts.get(`form ${name}`) ?? '[]'));
}

function writeDraft(name, draft) {
  if (draft.size === 0) drafts.remove(`form ${name}`);
  else drafts.set(`form ${name}`, JSON.stringify([...draft]));
}
