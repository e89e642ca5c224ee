// Countdowns, changes while a page is open, and notifications of the browser.

setInterval(() => {
  for (const time of document.querySelectorAll('time[data-counts]')) {
    const left = Math.floor((Date.parse(time.dateTime) - Date.now()) / 1_000);
    const distance = Math.abs(left) < 60 ? `${Math.abs(left)} s` : `${Math.floor(Math.abs(left) / 60)} min`;
    time.textContent = left >= 0 ? `Due in ${distance}` : (time.dataset.later ?? `${distance} overdue`);
    time.classList.toggle('deadline-over', left < 0 && !time.dataset.later);
  }
}, 10_000);

// After a change, the page is loaded again. Only parts without buttons are replaced, so that no button moves before a
// press.
const live = document.querySelector('[data-live]') && new EventSource('/events');
live?.addEventListener('changed', () => void update());

// A transcript grows without a change in the ledger.
if (live)
  setInterval(() => {
    if (!document.hidden && document.querySelector('[data-growing]')) void update();
  }, 3_000);

const deadline = document.querySelector('[data-version]')?.dataset.deadline;
const leftMs = Date.parse(deadline) - Date.now();
// Browsers end timeouts of more than 24 days immediately. The page is loaded again long before.
if (leftMs > 0 && leftMs < 86_400_000) setTimeout(() => void update(), leftMs + 500);

let [startedUpdates, shownUpdate] = [0, 0];

async function update() {
  const number = (startedUpdates += 1);
  const answer = await fetch(location.href, { headers: { 'X-Live-Update': '1' } });
  if (!answer.ok || answer.redirected) return;
  const fresh = new DOMParser().parseFromString(await answer.text(), 'text/html');
  // A slow answer must not replace a newer one.
  if (number < shownUpdate) return;
  shownUpdate = number;
  document.title = fresh.title;
  for (const part of document.querySelectorAll('[data-live]')) {
    const other = fresh.querySelector(`[data-live="${part.dataset.live}"]`);
    if (part.dataset.live === 'rows') showNew(part, other);
    else if (other) replacePart(part, other);
  }
  lockDecided(fresh);
  void notify(fresh);
}

function replacePart(part, fresh) {
  const folds = part.querySelectorAll('details.more');
  for (const [index, fold] of fresh.querySelectorAll('details.more').entries())
    fold.open = (fold.id ? document.getElementById(fold.id) : folds[index])?.open ?? fold.open;
  if (!fresh.isEqualNode(part)) part.replaceWith(fresh);
}

const DECIDING =
  '#decide button:enabled, :is(#reject, #changes) button:enabled:not([type=button]), .plan-steps :enabled';

// These are enabled again if the viewer can decide again, for example after a global stop.
const locked = [];

/** Disables the buttons of a request that was decided or changed by others, and shows the reason in their place. */
function lockDecided(fresh) {
  const [shown, now] = [document, fresh].map((page) => page.querySelector('[data-version]')?.dataset.version);
  if (shown === undefined || shown === now) {
    for (const button of locked.splice(0)) button.disabled = false;
    document.querySelector('.request')?.classList.remove('is-locked');
    asShown = line()?.textContent;
    if (edited.length > 0) showEdits();
    return;
  }
  locked.push(...document.querySelectorAll(DECIDING));
  for (const button of locked) button.disabled = true;
  document.querySelector('.request').classList.add('is-locked');
  if (fresh.querySelector('.closed-request')) showDecidedPlan(fresh);
  const isOpen = fresh.querySelector('#decide') !== null;
  const isEdited = shown.split(' ')[0] !== now?.split(' ')[0];
  if (!isOpen && !isEdited) return;
  const link = document.createElement('a');
  link.href = location.pathname;
  link.textContent = 'Show the new version';
  const bar = document.querySelector('[data-live=bar-line]');
  if (isOpen)
    bar?.replaceChildren(isEdited ? 'This request has changed. ' : 'This request or its warnings have changed. ', link);
  else bar?.append(' It was edited, so the values on this page are out of date. ', link);
}

/** The viewer's own unticks would pass for what was approved. */
function showDecidedPlan(fresh) {
  const decided = fresh.querySelectorAll('section.plan');
  for (const [index, section] of document.querySelectorAll('section.plan').entries())
    if (decided[index]) replacePart(section, decided[index]);
}

function showNew(rows, fresh) {
  const links = (part) =>
    [...(part?.querySelectorAll('a[href^="/requests/"], [data-row]') ?? [])].map((row) => row.href ?? row.dataset.row);
  const known = links(rows);
  const count = links(fresh).filter((href) => !known.includes(href)).length;
  const link = document.querySelector('[data-new] a');
  if (!link) return;
  link.hidden = count === 0;
  link.textContent = count === 1 ? 'Show 1 new request' : `Show ${count} new requests`;
  rows.querySelector('.empty')?.toggleAttribute('hidden', count > 0);
}

// Notifications. Phones show them only for a service worker, and browsers ask only after a press.
const WORKER = '/assets/notifications.js';
const offer = document.querySelector('[data-notify]');
const canNotify = 'serviceWorker' in navigator && 'Notification' in window;
if (canNotify && Notification.permission === 'granted') void navigator.serviceWorker.register(WORKER);
if (offer && canNotify && Notification.permission === 'default') {
  offer.hidden = false;
  offer.addEventListener('click', () => void allowNotifications());
}

async function allowNotifications() {
  const answer = await Notification.requestPermission();
  offer.hidden = answer !== 'default';
  if (answer === 'granted') await navigator.serviceWorker.register(WORKER);
}

let waiting = waitingIn(document);

function waitingIn(page) {
  return Number(page.querySelector('[data-waiting]')?.dataset.waiting ?? 0);
}

/** Tells the viewer about new requests while the page is in the background. */
async function notify(fresh) {
  const more = waitingIn(fresh) - waiting;
  waiting = waitingIn(fresh);
  if (more <= 0 || !document.hidden || !canNotify || Notification.permission !== 'granted') return;
  const registration = await navigator.serviceWorker.getRegistration(WORKER);
  const title = waiting === 1 ? '1 request is waiting for you' : `${waiting} requests are waiting for you`;
  // Several open pages show one notification.
  await registration?.showNotification(title, { tag: 'requests' });
}
