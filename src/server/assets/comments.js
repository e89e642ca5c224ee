// Diffs: the tree of their files, and comments on lines, which "Request changes" sends to the agent.

for (const tree of document.querySelectorAll('.file-tree')) {
  const changes = tree.closest('.changes');
  const files = [...changes.querySelector('.file-diffs').children];
  const links = new Map([...tree.querySelectorAll('a')].map((link) => [link.hash.slice(1), link]));
  for (const [id, link] of links)
    link.addEventListener('click', () => document.querySelector(`#${id} > details`)?.setAttribute('open', ''));
  followReading(files, links, tree.lastElementChild);

  const filter = tree.querySelector('[data-file-filter]');
  if (!filter) continue;
  filter.hidden = false;
  filter.addEventListener('input', () => {
    const words = foldText(filter.value).split(/\s+/);
    for (const each of changes.querySelectorAll('li[data-path]'))
      each.hidden = !words.every((word) => foldText(each.dataset.path).includes(word));
    for (const folder of tree.querySelectorAll('.tree-folder')) {
      folder.hidden = !folder.querySelector('[data-path]:not([hidden])');
      folder.firstElementChild.open = true;
    }
    const count = files.filter(({ hidden }) => hidden).length;
    changes.querySelector('[data-filter-result]').textContent =
      count === 0 ? '' : `The filter hides ${count} of ${files.length} files`;
  });
}

/** Marks the link of the file at the top of the screen, and keeps it in sight. */
function followReading(files, links, list) {
  const onScreen = new Set();
  const mark = (entries) => {
    for (const { target, isIntersecting } of entries) onScreen[isIntersecting ? 'add' : 'delete'](target);
    const link = links.get(files.find((file) => onScreen.has(file))?.id);
    if (!link || link.ariaCurrent) return;
    list.querySelector('[aria-current]')?.removeAttribute('aria-current');
    link.ariaCurrent = 'location';
    if (link.closest('details:not([open])')) return;
    // `scrollIntoView` would also move the page.
    const [row, box] = [link.getBoundingClientRect(), list.getBoundingClientRect()];
    if (row.top < box.top || row.bottom > box.bottom) list.scrollTop += row.top - box.top - box.height / 2;
  };
  const observer = new IntersectionObserver(mark, { rootMargin: '-24px 0px 0px' });
  for (const file of files) observer.observe(file);
}

// The request and the pages of its long files share their comments, which also outlast a reload.
const reviewed = document.querySelector('[data-comments]');
const commentsKey = `comments ${reviewed?.dataset.comments}`;
const lineComments = new Map(reviewed ? JSON.parse(drafts.get(commentsKey) ?? '[]') : []);

/** Returns the place of a line as the agent reads it, such as `src/cart.js:14`. */
function placeOf(row) {
  const { path } = row.closest('[data-path]').dataset;
  return `${path}:${row.dataset.line}${row.matches('del') ? ' (removed line)' : ''}`;
}

function openComment(row) {
  if (row.nextElementSibling?.matches('.line-comment')) return row.nextElementSibling.firstChild;
  const place = placeOf(row);
  const [box, field] = [document.createElement('span'), document.createElement('textarea')];
  box.className = 'line-comment';
  Object.assign(field, { rows: 2, maxLength: 2_000, placeholder: 'Comment for “Request changes”' });
  field.ariaLabel = `Comment on ${place}`;
  field.value = lineComments.get(place) ?? '';
  field.addEventListener('input', () => {
    if (field.value.trim() === '') lineComments.delete(place);
    else lineComments.set(place, field.value.trim());
    drafts.set(commentsKey, JSON.stringify([...lineComments]));
    showComments();
  });
  // On a phone, the fixed buttons may cover it.
  field.addEventListener('focus', () => box.scrollIntoView({ block: 'nearest' }));
  field.addEventListener('keydown', ({ key }) => key === 'Escape' && focusRow(row));
  // Later, so that the lines do not move under the press that took the focus.
  field.addEventListener('blur', () =>
    setTimeout(() => field.value.trim() === '' && document.activeElement !== field && box.remove(), 300),
  );
  box.append(field);
  row.after(box);
  return field;
}

function focusRow(row) {
  row.tabIndex = -1;
  row.focus();
}

function showComments() {
  const sheet = document.querySelector('#changes');
  if (!sheet) return;
  const texts = [...lineComments].map(([place, text]) => `${place}: ${text}`);
  sheet.elements.comments.value = texts.join('\n\n');
  sheet.elements.changes.required = texts.length === 0;
  const items = texts.map((textContent) => Object.assign(document.createElement('li'), { textContent }));
  sheet.querySelector('.comment-list').replaceChildren(...items);
  document.querySelector('[data-comment-count]').textContent = texts.length === 0 ? '' : ` (${texts.length})`;
  document.querySelector('.unsent-comments').hidden = texts.length === 0;
}

for (const diff of reviewed?.querySelectorAll('[data-path] .diff:has([data-line])') ?? []) {
  const rows = [...diff.querySelectorAll('[data-line]')];
  diff.classList.add('takes-comments');
  diff.tabIndex = 0;
  for (const row of lineComments.size === 0 ? [] : rows) if (lineComments.has(placeOf(row))) openComment(row);
  diff.addEventListener('click', ({ target }) => {
    const row = target.closest('[data-line]');
    // Selecting text also ends with a click.
    if (row && getSelection().isCollapsed && diff.matches('.takes-comments')) openComment(row).focus();
  });
  diff.addEventListener('keydown', (event) => {
    const { target, key } = event;
    // A live update takes the class away once the request is closed.
    if (target.matches('textarea') || !diff.matches('.takes-comments')) return;
    const next = rows[rows.indexOf(target) + { ArrowDown: 1, ArrowUp: -1 }[key]];
    if (next) focusRow(next);
    else if (key === 'Enter') openComment(target === diff ? rows[0] : target).focus();
    else return;
    event.preventDefault();
  });
}

if (reviewed) {
  for (const hint of document.querySelectorAll('.comment-hint')) hint.hidden = false;
  showComments();
}
