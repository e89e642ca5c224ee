// Hears of changes on the server, and tells the person about new requests while the page is in the background.
//
// A browser has six connections to a server without HTTP/2, so all tabs share one stream: the tab that was shown last
// holds it, and passes on what it hears. Web Locks and service workers could do that too, but not without TLS.

// The server says something every ten seconds.
const SILENCE_MS = 25_000;
const LONGEST_RETRY_MS = 20_000;

const changeChannel = new BroadcastChannel('changes');
/** This tab's stream, and its claim to it. The later claim wins. */
let ownStream;
let ownClaim = 0;
/** When this tab opens a stream, unless it hears from one before. */
let takeOverAt = Infinity;
let retryMs = 1_000;

if (viewerId !== undefined) {
  openStream();
  // The clock also notices that a laptop has slept, which a timeout doesn't.
  setInterval(() => Date.now() > takeOverAt && openStream(), 500);
  changeChannel.addEventListener('message', ({ data }) => {
    if (ownStream && data.claim < ownClaim) return;
    closeStream();
    hear(data);
  });
  document.addEventListener('visibilitychange', () => document.hidden || ownStream || openStream());
  addEventListener('online', () => ownClaim > 0 && openStream());
  addEventListener('pagehide', leaveStream);
  document.addEventListener('freeze', leaveStream);
}

function openStream() {
  closeStream();
  ownClaim = Date.now() + Math.random();
  announce({ is: 'opening' });
  ownStream = new EventSource('/events');
  for (const type of ['changed', 'quiet'])
    ownStream.addEventListener(type, ({ data }) => {
      retryMs = 1_000;
      announce({ is: 'news', ...JSON.parse(data) });
    });
  // The browser itself gives up for good if a proxy answers with an error while the server restarts.
  ownStream.addEventListener('error', () => {
    announce({ is: ownStream.readyState === EventSource.CLOSED ? 'refused' : 'lost' });
    ownStream.close();
    ownStream = undefined;
    takeOverAt = Date.now() + retryMs;
    retryMs = Math.min(2 * retryMs, LONGEST_RETRY_MS);
  });
}

function closeStream() {
  ownStream?.close();
  [ownStream, ownClaim] = [undefined, 0];
}

function leaveStream() {
  if (ownClaim > 0) announce({ is: 'left' });
  closeStream();
}

function announce(message) {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a channel stays within its origin
  changeChannel.postMessage({ ...message, claim: ownClaim });
  hear(message);
}

function hear(message) {
  // After a press on a link, the next page takes the stream. Chance keeps the other tabs from all trying at once.
  takeOverAt = Date.now() + (message.is === 'left' ? 1_000 : SILENCE_MS) + Math.random() * 2_000;
  if (message.waiting !== undefined) noteWaiting(message.waiting);
  document.dispatchEvent(new CustomEvent('server-heard', { detail: message }));
}

// Notifications. Phones show them only for a service worker, and browsers ask only after a press.
const WORKER = '/assets/notifications.js';
const canNotify = 'serviceWorker' in navigator && 'Notification' in window;
if (canNotify && Notification.permission === 'granted') void navigator.serviceWorker.register(WORKER);

offerNotifications();
document.addEventListener('page-updated', offerNotifications);
document.addEventListener('click', ({ target }) => target.closest('[data-notify]') && void allowNotifications());

function offerNotifications() {
  document
    .querySelector('[data-notify]')
    ?.toggleAttribute('hidden', !canNotify || Notification.permission !== 'default');
}

async function allowNotifications() {
  const answer = await Notification.requestPermission();
  offerNotifications();
  if (answer === 'granted') await navigator.serviceWorker.register(WORKER);
}

let waitingCount = Number(document.querySelector('[data-waiting]')?.dataset.waiting ?? 0);

/** A tab in the background doesn't load its page again, so the stream has the number of the viewer's requests. */
function noteWaiting(count) {
  const hasGrown = count > waitingCount;
  waitingCount = count;
  if (!document.hidden) return;
  if (location.pathname === '/inbox')
    document.title = document.title.replace(/^(?:\(\d+\) )?/, count > 0 ? `(${count}) ` : '');
  if (hasGrown && ownStream && canNotify && Notification.permission === 'granted') void notify(count);
}

async function notify(count) {
  const registration = await navigator.serviceWorker.getRegistration(WORKER);
  const title = count === 1 ? '1 request is waiting for you' : `${count} requests are waiting for you`;
  await registration?.showNotification(title, { tag: 'requests' });
}
