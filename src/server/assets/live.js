// Keeps every page of a signed-in person equal to a reloaded one. Only a tab that is shown loads its page again, and the
// others catch up when they're shown.

// Time passes, pauses end and workers die without a ledger entry. A page that is slow to render waits longer.
const REFRESH = { everyMs: 10_000, longestMs: 60_000, perRenderMs: 20 };
// A transcript grows without an entry too, while someone is watching it.
const GROWING_MS = 3_000;
// The pause after each load, so that a running plan doesn't keep the server busy with one page.
const REST = { leastMs: 1_000, longestMs: 10_000, perRenderMs: 3 };
// After a sleep, a load can hang on a dead connection. Each failure gives a slow server more time.
const TIMEOUT = { leastMs: 15_000, longestMs: 120_000 };
// A stream is reopened every 15 minutes, which is no reason for a notice.
const LOST_AFTER_MS = 5_000;
const PEER_MS = 15_000;

const live = {
  /** What the stream last said, and what it had said when the page was last loaded. */
  version: undefined,
  loadedVersion: undefined,
  loadedAt: Date.now(),
  renderMs: 0,
  timeoutMs: TIMEOUT.leastMs,
  restUntil: 0,
  isLoading: false,
  isUrgent: false,
  lostAt: undefined,
  submittedAt: 0,
  /** A rendering that waits for the pointer to rest. */
  pending: undefined,
  /** Why the last load or update left the page behind: a key of `LIVE_NOTICES`. */
  problem: undefined,
  shownProblem: undefined,
};
/** Elements that the page no longer has, with text that the person has typed or selected. */
const leftovers = new Set();
/** When each of the other shown tabs last loaded its page. */
const peerLoads = new Map();
const loadChannel = new BroadcastChannel('loads');
const tabId = Math.random();
const liveNotice = Object.assign(document.createElement('p'), { className: 'live-notice', ariaLive: 'polite' });

const LIVE_NOTICES = {
  lost: ["Can't reach Mandate, so this page may be out of date. Reconnecting…"],
  signedOut: ['You were signed out, so this page may be out of date.', 'Sign in'],
  held: ['This page has changed.', 'Show the changes'],
};

if (viewerId !== undefined) {
  document.body.append(liveNotice);
  setInterval(keepUp, 250);
  document.addEventListener('server-heard', ({ detail }) => noteServer(detail));
  document.addEventListener('visibilitychange', () => {
    Object.assign(live, { isUrgent: live.version !== live.loadedVersion || isRefreshDue(), restUntil: 0 });
    keepUp();
  });
  loadChannel.addEventListener('message', ({ data }) => peerLoads.set(data, Date.now()));
  // The answer to the form is the next page.
  document.addEventListener('submit', () => Object.assign(live, { submittedAt: Date.now(), pending: undefined }));
  if (drafts.get('reloaded')) for (const control of locateControls().keys()) letSettle(control);
  drafts.remove('reloaded');
}

function noteServer({ is, version }) {
  if (is === 'news') Object.assign(live, { version, lostAt: undefined });
  if (is === 'lost' || is === 'refused') live.lostAt ??= Date.now();
  // The page's own answer says why, for example that the session has ended.
  if (is === 'refused' && live.problem !== 'signedOut') live.isUrgent = true;
  keepUp();
}

function keepUp() {
  if (document.hidden || Date.now() - live.submittedAt < REST.longestMs) return;
  if (live.pending && !isPointerBusy()) showPending();
  if (leftovers.size > 0 && !isPointerBusy()) dropLeftovers();
  showLiveNotice();
  if (live.isLoading || Date.now() < live.restUntil) return;
  const isOutdated = live.version !== live.loadedVersion || live.problem === 'lost' || isRefreshDue();
  if (live.isUrgent || (isOutdated && live.version !== undefined && live.lostAt === undefined)) void loadPage();
}

function isRefreshDue() {
  const { everyMs, longestMs, perRenderMs } = REFRESH;
  const wantedMs = document.querySelector('[data-growing]') ? GROWING_MS : everyMs;
  // The margin covers a server whose clock is a little behind.
  const deadline = Date.parse(document.querySelector('[data-deadline]')?.dataset.deadline) + 500;
  const dueAt = live.loadedAt + Math.min(Math.max(wantedMs, perRenderMs * live.renderMs), longestMs);
  return Date.now() > dueAt || (live.loadedAt < deadline && Date.now() > deadline);
}

async function loadPage() {
  Object.assign(live, { isLoading: true, isUrgent: false, loadedVersion: live.version, loadedAt: Date.now() });
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a channel stays within its origin
  loadChannel.postMessage(tabId);
  const startMs = performance.now();
  const { problem, fresh } = await fetchPage().catch(() => ({ problem: 'lost' }));
  live.renderMs = problem ? 0 : performance.now() - startMs;
  const wantedMs = problem === 'lost' ? 2 * live.timeoutMs : 3 * live.renderMs;
  live.timeoutMs = Math.ceil(Math.min(Math.max(wantedMs, TIMEOUT.leastMs), TIMEOUT.longestMs));

  // Windows side by side take turns, so that twenty of them cost the server little more than two.
  const peers = [...peerLoads.values()].filter((atMs) => Date.now() - atMs < PEER_MS).length;
  const restMs = Math.max(REST.leastMs, REST.perRenderMs * live.renderMs) * Math.max((peers + 1) / 2, 1);
  live.restUntil = Date.now() + Math.min(problem === 'lost' ? LOST_AFTER_MS : restMs, REST.longestMs);
  live.isLoading = false;
  if (fresh) live.pending = fresh;
  else live.problem = problem;
  keepUp();
}

async function fetchPage() {
  const answer = await fetch(findSource(), {
    headers: { 'X-Live-Update': '1' },
    signal: AbortSignal.timeout(live.timeoutMs),
  });
  if (answer.status >= 500 || answer.status === 429) return { problem: 'lost' };
  if (answer.redirected && new URL(answer.url).pathname === '/sign-in') return { problem: 'signedOut' };
  const fresh = new DOMParser().parseFromString(await answer.text(), 'text/html').body;
  // A parser without scripts makes real buttons of these, where the open page only has text.
  for (const fallback of fresh.querySelectorAll('noscript')) fallback.textContent = fallback.innerHTML;
  if (answer.ok && fresh.dataset.viewer === viewerId) return { fresh };
  // The address of a form isn't always a page.
  return { problem: replyTo === undefined ? 'held' : undefined };
}

function findSource() {
  const request = document.querySelector('[data-address]')?.dataset.address;
  if (replyTo !== undefined || document.querySelector(CONFIRMATION)) return request ?? replyTo;
  return location.pathname + location.search;
}

function showPending() {
  const fresh = live.pending;
  live.pending = undefined;
  if (replyTo !== undefined) fresh.dataset.replyTo = replyTo;
  const page = fresh.ownerDocument;
  const { isHeld, needsLoad, reset } = holdParts(fresh);
  if (needsLoad && replyTo === undefined && isUntouched()) {
    drafts.set('reloaded', 'yes');
    return location.reload();
  }
  changeSteadily(() => {
    const merged = mergePage(fresh, reset);
    live.problem = isHeld || merged.isHeld ? 'held' : undefined;
    if (document.title !== page.title) document.title = page.title;
    for (const element of merged.kept) keepLeftover(element);
    document.dispatchEvent(new Event('page-updated'));
  });
  dropLeftovers();
}

function isUntouched() {
  const hasToggled = [...document.querySelectorAll('details')].some((fold) => toggledFolds.has(fold));
  const isFocused = document.activeElement !== document.body;
  return !hasToggled && !isFocused && getSelection().isCollapsed && !document.querySelector(':popover-open');
}

function keepLeftover(element) {
  leftovers.add(element);
  element.classList.add('is-gone');
  for (const button of element.querySelectorAll('button:not([type=button])')) button.disabled = true;
  for (const field of listTypedFields(element)) {
    const textContent = "This can't be sent any more, because the page has changed.";
    const note = Object.assign(document.createElement('p'), { className: 'danger', role: 'alert', textContent });
    (field.closest('label') ?? field).after(note);
  }
}

/** A leftover goes once its text is cleared, or is in the form that has replaced it. */
function dropLeftovers() {
  const elsewhere = listTypedFields(document.body).flatMap((field) => (field.closest('.is-gone') ? [] : field.value));
  for (const element of leftovers) {
    if (isSelected(element) || listTypedFields(element).some(({ value }) => !elsewhere.includes(value))) continue;
    leftovers.delete(element);
    changeSteadily(() => element.remove());
  }
}

function showLiveNotice() {
  const isLost = Date.now() - live.lostAt > LOST_AFTER_MS;
  const problem = isLost && live.problem !== 'signedOut' ? 'lost' : live.problem;
  if (problem === live.shownProblem) return;
  live.shownProblem = problem;
  const [text, label] = LIVE_NOTICES[problem] ?? [];
  liveNotice.replaceChildren(text ?? '');
  if (label === undefined) return;
  const link = Object.assign(document.createElement('a'), { href: findSource(), textContent: label });
  liveNotice.append(' ', link);
  letSettle(link);
}
