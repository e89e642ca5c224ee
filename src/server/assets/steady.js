// Keeps an update from moving a control under a finger: it waits while the pointer is busy, holds the button under the
// mouse in its place, and briefly turns off whatever has moved or appeared.

const POINTER_REST_MS = 500;
// A pointer that is released outside the window may never report it.
const LONGEST_PRESS_MS = 10_000;
// Longer than it takes to notice a change and to stop a press.
const SETTLING_MS = 700;
const PRESSABLE = 'a[href], button, summary, label';

let pointerBusyUntil = 0;
/** Where the mouse is. A finger has no position between presses. */
let mousePoint;
/** The button that has come to lie under a resting mouse. */
let unaimedButton;

for (const type of ['pointerdown', 'pointermove', 'pointerup', 'pointercancel', 'touchmove', 'wheel'])
  addEventListener(type, notePointer, { capture: true, passive: true });
document.documentElement.addEventListener('pointerleave', () => (mousePoint = undefined));

function notePointer({ type, buttons, pointerType, clientX, clientY }) {
  pointerBusyUntil = performance.now() + (buttons ? LONGEST_PRESS_MS : POINTER_REST_MS);
  if (pointerType) mousePoint = pointerType === 'mouse' ? [clientX, clientY] : undefined;
  if (type === 'pointermove') unaimedButton = undefined;
}

// Someone who looked away, and clicks without moving the mouse, means the button that was there before.
addEventListener(
  'click',
  (event) => {
    if (event.detail === 0 || !unaimedButton?.contains(event.target)) return;
    unaimedButton = undefined;
    event.preventDefault();
    event.stopPropagation();
  },
  { capture: true },
);

// oxlint-disable-next-line no-unused-vars -- the scripts that are joined after this one use it
function isPointerBusy() {
  return performance.now() < pointerBusyUntil;
}

// oxlint-disable-next-line no-unused-vars -- the scripts that are joined after this one use it
function changeSteadily(change) {
  const aimed = findAimedButton();
  const anchor = aimed ?? document.querySelector(':is(textarea, input):focus');
  const top = anchor?.getBoundingClientRect().top;
  const before = locateControls();

  change();

  if (anchor?.isConnected && top >= 0 && top < innerHeight)
    scrollBy({ top: anchor.getBoundingClientRect().top - top, behavior: 'instant' });
  const nowAimed = findAimedButton();
  if (nowAimed !== aimed) unaimedButton = nowAimed;
  for (const [control, place] of locateControls()) if (before.get(control) !== place) letSettle(control);
}

function letSettle(control) {
  control.animate({ pointerEvents: ['none', 'none'] }, SETTLING_MS);
}

function findAimedButton() {
  return mousePoint && document.elementFromPoint(...mousePoint)?.closest('button');
}

/** Returns the position of each control on the screen, and a button's label. */
function locateControls() {
  const places = new Map();
  for (const control of document.querySelectorAll(PRESSABLE)) {
    const { top, bottom, left, width } = control.getBoundingClientRect();
    if (width === 0 || bottom < 0 || top > innerHeight) continue;
    const label = control.matches('button') ? control.textContent : '';
    places.set(control, `${Math.round(left)} ${Math.round(top)} ${label}`);
  }
  return places;
}
