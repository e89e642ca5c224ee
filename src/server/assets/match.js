// Finds out which nodes of two renderings of a page are the same thing. A control only matches one with the same
// meaning, and a row only one about the same subject, so that a tick or a text never passes to another request.

// A form's random ID makes it count once if it's sent twice, so an open page keeps the first one.
const RANDOM_FIELD = 'input[type=hidden]:is([name=decision], [name=run])';
const FORM_SUBJECT = `input[type=hidden]:not(${RANDOM_FIELD}, [name=shownAt])`;
const NAMED_NODE = '[id], a[href], button, form, input, option, select, textarea';
const SUBJECT_MARK = 'a[href], [type=checkbox][value], input[name=id]';
const ROW_NODE = 'li, tr, details, form';

/** Returns a map from the nodes of `fresh` to those of `old`. It has no descendants of a pair that `isDone` accepts. */
// oxlint-disable-next-line no-unused-vars -- the scripts that are joined after this one use it
function matchPages(old, fresh, isDone) {
  const matches = new Map();
  const [gone, added] = [[], []];
  const match = (before, after) => {
    matches.set(after, before);
    if (isDone(before, after)) return;
    const left = { olds: [...before.childNodes], news: [...after.childNodes] };
    for (const listKeys of [listExactKey, listSubjects, listShape, listTag]) pairByKeys(left, listKeys, match);
    gone.push(...left.olds);
    added.push(...left.news);
  };
  match(old, fresh);

  // A request moves to another group as its deadline gets closer.
  const movable = { olds: gone.flatMap(listMovable), news: added.flatMap(listMovable) };
  const moved = [];
  pairByKeys(movable, listExactKey, (before, after) => {
    if (moved.some((each) => each.contains(before) || before.contains(each) || each.contains(after))) return;
    moved.push(before, after);
    match(before, after);
  });
  return matches;
}

/** Pairs nodes that share a key, in their order, and leaves the others in `left`. */
function pairByKeys(left, listKeys, onPair) {
  if (left.olds.length === 0 || left.news.length === 0) return;
  const byKey = new Map();
  for (const node of left.olds)
    for (const key of listKeys(node)) (byKey.get(key) ?? byKey.set(key, []).get(key)).push(node);
  const unpaired = new Set(left.olds);
  left.news = left.news.filter((node) => {
    const candidates = listKeys(node).map((key) => byKey.get(key)?.find((each) => unpaired.has(each)));
    const partner = candidates.find(Boolean);
    if (unpaired.delete(partner)) onPair(partner, node);
    return partner === undefined;
  });
  left.olds = [...unpaired];
}

function listExactKey(node) {
  if (!(node instanceof Element)) return [`${node.nodeName} ${node.data}`];
  if (node.matches(NAMED_NODE)) return [identifyNode(node)];
  const first = node.querySelector(NAMED_NODE);
  return [`${node.localName} ${first ? identifyNode(first) : ''} ${first?.href ? '' : node.textContent.slice(0, 80)}`];
}

/** A group of requests stays the same group when its first one is decided. */
function listSubjects(node) {
  if (!(node instanceof Element) || node.matches('[id]') || !node.matches(ROW_NODE)) return [];
  const marks = [...node.querySelectorAll(node.matches('form') ? '[type=checkbox][value]' : SUBJECT_MARK)];
  return marks.map((mark) => `${node.localName} ${mark.getAttribute('href') ?? mark.value}`);
}

function listShape(node) {
  return listTag(node).map((tag) => `${tag} ${node.getAttribute?.('class')}`);
}

function listTag(node) {
  if (!(node instanceof Element)) return [node.nodeName];
  const hasSubject = node.matches(ROW_NODE) && node.querySelector(SUBJECT_MARK) !== null;
  return hasSubject || node.matches(NAMED_NODE) ? [] : [node.localName];
}

function listMovable(node) {
  if (!(node instanceof Element)) return [];
  return [node, ...node.querySelectorAll(`[id], ${ROW_NODE}`)].filter((each) => each.matches(`[id], ${ROW_NODE}`));
}

/** Says what an element is, or what a control does. Reads attributes, because a field named `id` hides its form's. */
function identifyNode(element) {
  const names = ['id', 'href', 'action', 'formaction', 'popovertarget', 'name', 'type'];
  const parts = [element.localName, ...names.map((name) => element.getAttribute(name))];
  if (element.matches('button, option, [type=checkbox], [type=radio]')) parts.push(element.getAttribute('value'));
  if (element.matches('button:not([name], [popovertarget])')) parts.push(element.textContent);
  if (element.matches('form'))
    for (const { name, value } of element.querySelectorAll(FORM_SUBJECT)) parts.push(name, value);
  return JSON.stringify(parts);
}
