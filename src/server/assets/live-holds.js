// The parts of a page that an update must not replace. Each rule copies them from the rendering on the screen into the
// new one, so that the merge finds nothing to change there.

const DECIDING = `#decide button, :is(#reject, #changes) button:not([type=button]),
  .plan-steps :is(button, input)`;
const CONFIRMATION = 'form.confirm[data-address]';
const OWN_NOTICE = 'main > .notice:not(.notice-stop)';

/** For the answer to a form, the page that the form was on. Loading that one doesn't bring the answer back. */
const { replyTo } = document.body.dataset;
const hasReturnedInput =
  replyTo !== undefined &&
  [...servedBody.querySelectorAll('main [method=post] :is(textarea, input)')].some(
    (field) => field.matches('[aria-invalid]') || (['text', 'textarea'].includes(field.type) && field.defaultValue),
  );

/**
 * Edits `fresh`. Returns `isHeld` if the person should be told that the page is behind, `needsLoad` if only loading the
 * page brings its new form to life, and as `reset` the part that scripts no longer have any business with.
 */
// oxlint-disable-next-line no-unused-vars -- the scripts that are joined after this one use it
function holdParts(fresh) {
  if (servedBody.querySelector(CONFIRMATION)) return holdConfirmation(fresh);
  if (replyTo !== undefined) holdReply(fresh);
  if (!servedBody.querySelector('[data-version]') || !fresh.querySelector('[data-version]')) return {};
  if (servedBody.querySelector('#decide')) return holdDecision(fresh);
  return fresh.querySelector('#decide') ? holdBackDecision(fresh) : {};
}

function holdReply(fresh) {
  for (const notice of fresh.querySelectorAll(OWN_NOTICE)) notice.remove();
  fresh.querySelector('main > .top')?.after(...copyServed(OWN_NOTICE));
  if (servedBody.querySelector('[data-version]')) return;
  const isOtherPage = servedBody.querySelector('h1')?.textContent !== fresh.querySelector('h1')?.textContent;
  if (hasReturnedInput || isOtherPage) holdContent(fresh);
}

/** Leaves only the menu and the banner of a global stop to be updated. */
function holdContent(fresh) {
  const banner = fresh.querySelectorAll('main > .notice-stop');
  fresh.querySelector('main').replaceChildren(...banner, ...copyServed('main > :not(.notice-stop)'));
  fresh.ownerDocument.title = document.title;
}

/** How many warnings the request had when its confirmation opened. A pause that starts or ends changes that. */
let confirmedWarnings;

/** A confirmation repeats the viewer's own ticks and edits, so `fresh` is the page of its request. */
function holdConfirmation(fresh) {
  const readVersion = (page) => ['digest', 'duplicates'].map((name) => page.querySelector(`[name=${name}]`)?.value);
  const isOpen = fresh.querySelector('#decide') !== null;
  const warnings = fresh.querySelectorAll('.request-head .warnings').length;
  confirmedWarnings ??= warnings;
  const isSameVersion = String(readVersion(servedBody)) === String(readVersion(fresh));
  const isSameRequest = isSameVersion && warnings === confirmedWarnings;
  // After a colleague's approval, "needs more approvals besides yours" would hide that this press runs the action.
  const readVotes = (page) => page.querySelector('[data-votes]')?.dataset.votes;
  const isSame = isOpen && isSameRequest && readVotes(servedBody) === readVotes(fresh);
  const changed = isSameRequest ? 'Someone else has voted meanwhile.' : 'This request or its warnings have changed.';
  const reason = isOpen ? changed : fresh.querySelector('.bar-line')?.textContent;
  holdContent(fresh);

  const form = fresh.querySelector(CONFIRMATION);
  for (const button of form.querySelectorAll('[name=verdict]:is(button), [type=submit]')) button.disabled = !isSame;
  form.querySelector('.outdated-note')?.remove();
  if (isSame) return {};
  const note = Object.assign(document.createElement('p'), { className: 'outdated-note danger', role: 'alert' });
  note.append(`${reason ?? ''} `, createRequestLink('Show the request'));
  // Below the buttons, it would be out of sight on a page that is scrolled to its end.
  form.querySelector(':scope > .buttons').before(note);
  return {};
}

/** Nobody approves a version that they haven't seen, and nobody loses a comment or an edit. */
function holdDecision(fresh) {
  const [shown, now] = [servedBody, fresh].map((page) => page.querySelector('[data-version]').dataset.version);
  const isEdited = shown.split(' ')[0] !== now.split(' ')[0];
  const form = fresh.querySelector('#decide');
  if (form && shown === now) {
    // Dates and amounts are read in the time zone and the units in which they were shown.
    const isHeld = identifyNode(form) !== identifyNode(servedBody.querySelector('#decide'));
    if (!isHeld && replyTo === undefined) return {};
    holdForms(fresh, true);
    return { isHeld: isHeld && replyTo === undefined };
  }

  const isClosed = fresh.querySelector('.closed-request') !== null;
  const body = document.querySelector('.request-body');
  // On a closed request, the viewer's own unticks would pass for what was approved.
  const isBodyInUse = hasTypedText(body) || (!isClosed && hasChangedTicks());
  const isFormInUse = hasReturnedInput || document.querySelector(':is(#reject, #changes):popover-open') !== null;
  const holdsBody = form !== null || isBodyInUse || (!isClosed && replyTo !== undefined);
  const reset = holdsBody ? undefined : servedBody.querySelector('.request-body');
  if (!holdsBody && !isFormInUse && !hasTypedText(document.querySelector('#decide'))) return { reset };

  const changed = isEdited ? 'This request has changed.' : 'This request or its warnings have changed.';
  const reason = [form ? changed : fresh.querySelector('.decide .bar-line').textContent];
  if (!form && holdsBody && isEdited) reason.push(' It was edited, so the values on this page are out of date.');
  if (form || (holdsBody && isEdited)) reason.push(' ', createRequestLink('Show the new version'));
  holdForms(fresh, holdsBody);
  if (holdsBody && isEdited) holdPart(fresh, '.request-head h1');
  lockDecision(fresh, reason);
  Object.assign(fresh.querySelector('[data-version]').dataset, servedBody.querySelector('[data-version]').dataset);
  return { reset };
}

function holdForms(fresh, holdsBody) {
  const heldLine = fresh.querySelector('#decide .bar-line');
  fresh.querySelector('.request-side > .decide').replaceWith(...copyServed('#decide'));
  for (const sheet of fresh.querySelectorAll('#reject, #changes')) sheet.remove();
  fresh.querySelector('[data-version]').after(...copyServed('#reject, #changes'));
  if (holdsBody) holdPart(fresh, '.request-body');
  // The copies may be from a time when the request was locked, such as during a global stop.
  for (const control of fresh.querySelectorAll(DECIDING)) control.disabled = false;
  if (heldLine) fresh.querySelector('#decide .bar-line').replaceWith(heldLine);
}

function lockDecision(fresh, reason) {
  fresh.querySelector('[data-version]').classList.add('is-locked');
  for (const control of fresh.querySelectorAll(DECIDING)) control.disabled = true;
  fresh.querySelector('#decide .bar-line').replaceChildren(...reason);
}

/** The viewer can decide again, as after a global stop, or because an edit has cleared their vote. */
function holdBackDecision(fresh) {
  const [shown, now] = [servedBody, fresh].map((page) => page.querySelector('[data-version]').dataset.version);
  const isEdited = shown.split(' ')[0] !== now.split(' ')[0];
  fresh.querySelector('#decide').replaceWith(...copyServed('.request-side > .decide:has(.bar-line)'));
  for (const sheet of fresh.querySelectorAll('#reject, #changes')) sheet.remove();
  holdPart(fresh, '.request-body');
  holdPart(fresh, '.request-head h1');
  fresh.querySelector('[data-version]').dataset.version = shown;
  const link = createRequestLink(isEdited ? 'Show the new version' : 'Show the buttons');
  const reason = isEdited ? 'This request has changed. ' : 'You can decide this now. ';
  fresh.querySelector('.decide .bar-line').replaceChildren(reason, link);
  return { needsLoad: !isEdited };
}

function hasChangedTicks() {
  return [...document.querySelectorAll('main [type=checkbox]')].some((box) => box.checked !== box.defaultChecked);
}

function holdPart(fresh, selector) {
  fresh.querySelector(selector).replaceWith(...copyServed(selector));
}

function copyServed(selector) {
  return [...servedBody.querySelectorAll(selector)].map((part) => part.cloneNode(true));
}

function createRequestLink(textContent) {
  const href = servedBody.querySelector('[data-address]').dataset.address.split('?')[0];
  return Object.assign(document.createElement('a'), { href, textContent });
}
