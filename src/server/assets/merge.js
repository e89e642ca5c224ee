// Applies the difference between two renderings of a page to the open page. Whatever the server didn't change is left
// alone, so what a person or a script has typed, ticked, opened or added stays. Comparing the open page itself with the
// new rendering, as morphing libraries do, couldn't tell those changes from outdated content.

/** The server's rendering that the page shows. This script runs before any that changes the page. */
let servedBody = document.implementation.createHTMLDocument().importNode(document.body, true);
/** The node on the screen for each node of `servedBody`. */
const screenNodes = new WeakMap();
linkNodes(servedBody, document.body);

const toggledFolds = new WeakSet();
document.addEventListener('click', ({ target }) => {
  const fold = target.closest('summary')?.parentElement;
  if (fold) toggledFolds.add(fold);
});

/**
 * Makes the page show `fresh`, which it takes over. Within `reset`, a part of `servedBody`, the changes of scripts are
 * undone. Returns the elements that are gone but were kept for the person's sake, and whether it held anything back.
 */
// oxlint-disable-next-line no-unused-vars -- the scripts that are joined after this one use it
function mergePage(fresh, reset) {
  const merge = { reset, done: new Set(), removed: [], isHeld: false };
  merge.matches = matchPages(servedBody, fresh, (before, after) => {
    const isHeld = gainsTicks(before, after);
    merge.isHeld ||= isHeld;
    const isDone = isHeld || (before.isEqualNode(after) && !reset?.contains(before) && !before.contains(reset ?? null));
    if (isDone) merge.done.add(after);
    return isDone;
  });
  merge.staying = new Set(merge.matches.values());
  const focused = document.activeElement;
  mergeNode(fresh, merge);
  servedBody = fresh;

  // Only now have the nodes that moved left their old parents.
  const kept = merge.removed.filter((node) => node instanceof Element && (hasTypedText(node) || isSelected(node)));
  for (const node of merge.removed) if (!kept.includes(node)) node.remove();
  if (document.activeElement !== focused && focused?.isConnected) focused.focus({ preventScroll: true });
  return { kept, isHeld: merge.isHeld };
}

function linkNodes(served, shown) {
  screenNodes.set(served, shown);
  for (const [index, child] of served.childNodes.entries()) linkNodes(child, shown.childNodes[index]);
}

/** A request that joined an open group would be approved with it, unseen. */
function gainsTicks(before, after) {
  if (before.nodeName !== 'FORM' || screenNodes.get(before).closest('details:not([open])')) return false;
  const known = new Set([...before.querySelectorAll('[type=checkbox]')].map(identifyNode));
  return [...after.querySelectorAll('[type=checkbox][checked]')].some((box) => !known.has(identifyNode(box)));
}

/** Returns the node on the screen for a node of the new rendering, with its content up to date. */
function mergeNode(after, merge) {
  const before = merge.matches.get(after);
  if (merge.done.has(after)) {
    if (after.parentNode && after.nodeName !== 'BODY') after.replaceWith(before);
    else after.replaceChildren(...before.childNodes);
    screenNodes.set(after, screenNodes.get(before));
    return screenNodes.get(before);
  }
  const shown = before ? screenNodes.get(before) : document.importNode(after, false);
  screenNodes.set(after, shown);
  if (after instanceof Element) {
    if (before) mergeAttributes(before, after, shown, merge);
    mergeChildren(before, after, shown, merge);
  } else if (before && before.data !== after.data) {
    if (isSelected(shown)) [after.data, merge.isHeld] = [before.data, true];
    else shown.data = after.data;
  }
  return shown;
}

function mergeAttributes(before, after, shown, { reset }) {
  if (after.matches(RANDOM_FIELD)) return;
  for (const name of new Set([...before.getAttributeNames(), ...after.getAttributeNames()])) {
    const value = after.getAttribute(name);
    if (value === before.getAttribute(name) || name === 'class') continue;
    if (name === 'open' && (toggledFolds.has(shown) || isInUse(shown))) continue;
    if (value === null) shown.removeAttribute(name);
    else shown.setAttribute(name, value);
  }
  const outdated = [...(reset?.contains(before) ? shown : before).classList];
  for (const name of outdated) if (!after.classList.contains(name)) shown.classList.remove(name);
  for (const name of after.classList) if (!before.classList.contains(name)) shown.classList.add(name);
}

function mergeChildren(before, after, shown, merge) {
  const olds = [...(before?.childNodes ?? [])];
  // A script has rewritten this content, such as a count. It does so again after the update.
  const isRewritten = olds.some((old) => !screenNodes.get(old).parentNode);
  if (isRewritten || (before && merge.reset?.contains(before))) {
    const own = new Set(olds.map((old) => screenNodes.get(old)));
    for (const node of Array.from(shown.childNodes)) if (!own.has(node)) node.remove();
  }
  merge.removed.push(...olds.filter((old) => !merge.staying.has(old)).map((old) => screenNodes.get(old)));
  placeChildren(
    shown,
    [...after.childNodes].map((child) => mergeNode(child, merge)),
  );
}

/** Moves as little as possible, because moving an element ends a selection in it. */
function placeChildren(parent, children) {
  const precedes = (one, other) =>
    one.nextSibling === other || (one.compareDocumentPosition(other) & Node.DOCUMENT_POSITION_FOLLOWING) !== 0;
  for (const [index, child] of children.entries()) {
    const [previous, next] = [children[index - 1], children[index + 1]];
    const isInOrder = child.parentNode === parent && (!previous || precedes(previous, child));
    // A row that goes to the top is moved, and not all those that it passes. Text gives way to elements.
    const mayPass = (child instanceof Text || next instanceof Element) && next?.parentNode === parent;
    if (isInOrder && !(mayPass && precedes(next, child))) continue;
    const place = previous ? previous.nextSibling : parent.firstChild;
    if (place === child) continue;
    // `moveBefore` keeps the focus, and a sheet open.
    if (parent.moveBefore && parent.isConnected && child.isConnected) parent.moveBefore(child, place);
    else parent.insertBefore(child, place);
  }
}

function isInUse(element) {
  return element.contains(document.activeElement) || isSelected(element) || hasTypedText(element);
}

function isSelected(node) {
  const selection = getSelection();
  return !selection.isCollapsed && selection.containsNode(node, true);
}

function hasTypedText(element) {
  return listTypedFields(element).length > 0;
}

/** Leaves out a sheet that the person has closed. */
function listTypedFields(element) {
  const fields = [element, ...element.querySelectorAll('input, textarea')];
  return fields.filter(
    (field) =>
      field.matches('textarea, input:not([type=checkbox], [type=radio], [type=hidden], [type=search])') &&
      field.value.trim() !== '' &&
      field.value !== field.defaultValue &&
      !field.closest('[popover]:not(:popover-open)'),
  );
}
