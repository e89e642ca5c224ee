// Menus, dates in the reader's time zone, printing and copying. Everything on the pages works without scripts.

document.cookie = `zone=${Intl.DateTimeFormat().resolvedOptions().timeZone}; Path=/; SameSite=Lax; Max-Age=31536000`;

// The token is behind the # of the link, so that it never reaches a server's log. One press signs in.
const fromLink = document.querySelector('[data-from-link]');
// A link to a step of a plan keeps its anchor when it leads to the sign-in page.
if (fromLink && location.hash.length > 1 && !/^#step-\d+$/.test(location.hash)) {
  fromLink.value = location.hash.slice(1);
  history.replaceState(null, '', location.pathname + location.search);
  document.querySelector('#token-hint').textContent = 'Your link has filled it in: press Sign in.';
  if (fromLink.dataset.fromLink === 'send') fromLink.form.submit();
}

for (const button of document.querySelectorAll('[data-print]')) {
  button.hidden = false;
  button.addEventListener('click', () => print());
}

for (const button of document.querySelectorAll('[data-copy]')) {
  button.hidden = false;
  button.addEventListener('click', () => {
    void copyText(button.dataset.copy).then((isCopied) => (button.textContent = isCopied ? 'Copied' : 'Copy failed'));
  });
}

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
