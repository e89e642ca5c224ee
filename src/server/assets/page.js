// Menus, dates in the reader's time zone, printing and copying. Everything on the pages works without scripts.

document.cookie = `zone=${Intl.DateTimeFormat().resolvedOptions().timeZone}; Path=/; SameSite=Lax; Max-Age=31536000`;

const tokenField = document.querySelector('[data-from-link]');
if (tokenField) {
  if (readSignInLink() && tokenField.dataset.fromLink === 'send') tokenField.form.submit();
  // A link that only differs behind the # doesn't load the page again.
  addEventListener('hashchange', readSignInLink);
}

/** A link's token is behind its #, so that it never reaches a server's log. Returns whether there was one. */
function readSignInLink() {
  const { hash, pathname, search } = location;
  if (!hash.startsWith(`#${tokenField.dataset.prefix}`)) {
    // The link to skip to the content is this page's own.
    if (hash !== '' && hash !== '#main') keepAnchor(hash);
    return false;
  }
  tokenField.value = hash.slice(1);
  history.replaceState(null, '', pathname + search);
  document.querySelector('#token-hint').textContent = 'Your link has filled it in: press Sign in.';
  return true;
}

/** The server never saw the anchor of the link that led here, such as #step-18. */
function keepAnchor(hash) {
  const { next } = tokenField.form.elements;
  next.value = next.value.split('#')[0] + hash;
  const provider = document.querySelector('a[href^="/sign-in/provider"]');
  if (provider) provider.search = String(new URLSearchParams({ next: next.value }));
}

showScriptButtons();
document.addEventListener('page-updated', showScriptButtons);

function showScriptButtons() {
  for (const button of document.querySelectorAll('[data-print], [data-copy]')) button.hidden = false;
}

document.addEventListener('click', ({ target }) => {
  if (target.closest('[data-print]')) print();
  const button = target.closest('[data-copy]');
  if (!button) return;
  void copyText(button.dataset.copy).then((isCopied) => (button.textContent = isCopied ? 'Copied' : 'Copy failed'));
});

async function copyText(text) {
  if (navigator.clipboard)
    return navigator.clipboard.writeText(text).then(
      () => true,
      () => false,
    );
  // Browsers have no `navigator.clipboard` without TLS, for example in a local network.
  const fill = (event) => {
    event.clipboardData.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', fill);
  // oxlint-disable-next-line typescript/no-deprecated -- the only way to copy without TLS
  const isCopied = document.execCommand('copy');
  document.removeEventListener('copy', fill);
  return isCopied;
}

addEventListener('click', ({ target }) => {
  for (const menu of document.querySelectorAll('.menu[open]')) if (!menu.contains(target)) menu.open = false;
});
addEventListener('keydown', ({ key }) => {
  if (key === 'Escape') document.querySelector('.menu[open]')?.removeAttribute('open');
});
