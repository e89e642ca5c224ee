/**
 * A script for a page: lists pairs of texts that overlap. What stays in place while the page scrolls covers other text on
 * purpose, and is left out, like hidden text.
 */
export const OVERLAPS = `(() => {
  const walker = document.createTreeWalker(document.querySelector('main'), NodeFilter.SHOW_TEXT);
  const boxes = [];
  while (walker.nextNode()) {
    const { parentElement: parent, textContent } = walker.currentNode;
    if (textContent.trim() === '' || !parent.checkVisibility({ visibilityProperty: true })) continue;
    if (parent.closest('.marks, .fold-text, .skip, textarea, option, [popover]')) continue;
    let isFixed = false;
    for (let each = parent; each; each = each.parentElement) {
      if (['sticky', 'fixed'].includes(getComputedStyle(each).position)) isFixed = true;
    }
    if (isFixed) continue;
    const range = document.createRange();
    range.selectNodeContents(walker.currentNode);
    // A title that is cut after two lines still has boxes for the further ones, which nobody sees.
    const cutAt = getComputedStyle(parent).overflowY === 'hidden' ? parent.getBoundingClientRect().bottom : Infinity;
    for (const rect of range.getClientRects()) {
      if (rect.top + rect.height / 2 < cutAt) boxes.push({ rect, text: textContent.trim().slice(0, 40) });
    }
  }
  // Line boxes touch each other.
  const slack = 3;
  const overlap = (a, b) =>
    a.left < b.right - slack && b.left < a.right - slack && a.top < b.bottom - slack && b.top < a.bottom - slack;
  return boxes.flatMap((one, index) =>
    boxes.slice(index + 1).filter((other) => overlap(one.rect, other.rect)).map((other) => one.text + ' / ' + other.text),
  );
})()`;
