// What a person has typed but not sent. It stays in the tab until they sign out, or until someone else signs in. An
// expired session keeps it, so that its owner can sign in again and carry on.

const viewerId = document.body.dataset.viewer;
const otherTabs = new BroadcastChannel('viewer');
/** Set while a page that belongs to the previous person is being replaced. */
let isLeaving = false;

// oxlint-disable-next-line no-unused-vars -- the scripts that are joined after this one use it
const drafts = {
  get: (key) => sessionStorage.getItem(key),
  set: (key, text) => isLeaving || sessionStorage.setItem(key, text),
  remove: (key) => sessionStorage.removeItem(key),
};

/** Starts a new visit, unless the tab already belongs to this person. An empty ID means that they have signed out. */
function handOverTab(id) {
  if (sessionStorage.getItem('viewer') === id) return false;
  const hadOwner = Boolean(sessionStorage.getItem('viewer'));
  sessionStorage.clear();
  sessionStorage.setItem('viewer', id);
  sessionStorage.setItem('visit', String(Math.random()));
  return hadOwner;
}

function leavePage() {
  isLeaving = true;
  document.body.hidden = true;
  location.replace('/');
}

// The same form signs out other browsers, so only the next page shows whether this one was signed out.
document.addEventListener('submit', ({ target: form }) => {
  if (form.getAttribute('action') === '/sign-out') sessionStorage.setItem('signingOut', 'yes');
});
const currentViewer = viewerId ?? (sessionStorage.getItem('signingOut') === null ? undefined : '');
sessionStorage.removeItem('signingOut');
if (currentViewer !== undefined) {
  handOverTab(currentViewer);
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a channel stays within its origin
  otherTabs.postMessage(currentViewer);
}
otherTabs.addEventListener('message', ({ data: id }) => handOverTab(id) && leavePage());

// On Back, the browser itself fills in what was typed on a page, so an entry of an earlier visit isn't shown.
const entryVisit = window.navigation?.currentEntry?.getState();
const markEntry = () => window.navigation?.updateCurrentEntry({ state: sessionStorage.getItem('visit') });
markEntry();
// A new address within the page starts without a state. Marking it fires this event too, without a type.
window.navigation?.addEventListener('currententrychange', ({ navigationType }) => navigationType && markEntry());
const isRevisited = performance.getEntriesByType('navigation')[0]?.type === 'back_forward';
if (isRevisited && entryVisit && entryVisit !== sessionStorage.getItem('visit')) leavePage();
