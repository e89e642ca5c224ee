// Keyboard shortcuts. A sentence that is typed outside a field must not trigger them, or press a button.

const TEXT_FIELD = 'input:not([type=checkbox]), select, textarea';
// Browsers name an accent "Dead", and a key of an input method "Process".
const CHARACTER = /^(?:.|Dead|Process|Backspace)$/u;
// An "a" so soon after "j" is the word "ja", and no decision about the request that "j" has just opened.
const SAME_WORD_MS = 1_500;

// After a character that is no shortcut, the following ones are text too: the "a" of "Get a quote" selects nothing.
let isInSentence = false;
let isAfterShortcut = false;

function endSentence() {
  isInSentence = false;
  isAfterShortcut = false;
}

addEventListener('pointerdown', endSentence);
addEventListener('keydown', (event) => {
  const { key, target } = event;
  if (key === 'Tab' || key === 'Escape') endSentence();
  // Browsers would press the first button of the form, which approves a whole batch or records outcomes for good.
  if (key === 'Enter' && target.matches('[type=checkbox], [type=radio]')) event.preventDefault();
  if (event.ctrlKey || event.metaKey || event.altKey || !CHARACTER.test(key) || target.matches(TEXT_FIELD)) return;

  // A space scrolls, or presses the button that Tab has selected. In "a second quote", it would press Approve.
  const followsText = isInSentence || isAfterShortcut;
  if (key === ' ' && !(followsText && target.matches('button, input'))) return;

  // Focusing this field when the page opens would scroll past what is to be confirmed.
  const confirmation = document.querySelector('.confirm [name=confirmation]');
  if (confirmation && /^[^ ?]$/u.test(key) && !document.querySelector(':popover-open')) return confirmation.focus();

  const shortcut = findShortcut(key);
  if (shortcut) {
    isAfterShortcut = true;
    event.preventDefault();
    shortcut();
  } else {
    isInSentence = true;
    // Otherwise a later space or Enter would press whatever has the focus.
    target.blur();
  }
});

/** Returns what a key does on this page, or undefined if it is no shortcut now. */
function findShortcut(key) {
  const help = document.querySelector('#keys');
  const dialog = document.querySelector(':popover-open');
  if (key === '?' && (!dialog || dialog === help)) return () => help?.togglePopover();
  if (dialog || isInSentence) return undefined;
  if (key === 'a' && Date.now() - Number(sessionStorage.getItem('turnedAt')) < SAME_WORD_MS) return undefined;

  const rows = [...document.querySelectorAll('.row-title a, .batch > summary')];
  const step = { j: 1, k: -1 }[key];
  if (step && rows.length > 0) return () => selectRow(rows, step);

  const marked = document.querySelector(`[data-key="${CSS.escape(key)}"]`);
  if (step) return () => turnPage(marked);
  if (!marked) return undefined;
  return key === 'a' || key === '/' ? () => selectControl(marked) : () => marked.click();
}

/** Follows the link to the next or previous page, which the last or first one lacks. */
function turnPage(link) {
  sessionStorage.setItem('turnedAt', String(Date.now()));
  document.activeElement.blur();
  link?.click();
}

function selectRow(rows, step) {
  const next = rows.indexOf(document.activeElement) + step;
  rows[Math.min(Math.max(next, 0), rows.length - 1)].focus();
}

function selectControl(control) {
  control.closest('details')?.setAttribute('open', '');
  control.focus();
}
