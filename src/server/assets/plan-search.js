// The search in a long plan. It only hides rows, so their boxes stay in the form as they are.

// Every row has the same controls, so their words would match them all.
const CONTROLS = 'button, summary.link, [data-editor]';

// A live update can replace the whole list.
document.addEventListener('input', ({ target }) => target.matches('.step-search input') && searchSteps(target.value));

// The summary links to steps that the search may have hidden.
document.addEventListener('click', ({ target }) => {
  const field = document.querySelector('.step-search input');
  if (!field?.value || !target.closest('a[href^="#step-"]')) return;
  field.value = '';
  searchSteps('');
});

function searchSteps(typed) {
  const words = foldText(typed).split(/\s+/);
  let [shown, all] = [0, 0];
  for (const list of document.querySelectorAll('#steps > .plan-steps, .step-table > .plan-steps')) {
    // A value that all steps share is only above them.
    const shared = [...list.parentElement.querySelectorAll(':scope > .plan-shared > .step-details')];
    const sharedText = shared.map(readSearchedText).join(' ');
    const wanted = words.filter((word) => !sharedText.includes(word));
    for (const row of list.querySelectorAll('[data-steps]')) {
      const text = readSearchedText(row);
      row.hidden = !wanted.every((word) => text.includes(word));
      all += Number(row.dataset.steps);
      if (!row.hidden) shown += Number(row.dataset.steps);
    }
  }
  document.querySelector('.step-search [role=status]').textContent =
    shown === all ? '' : `Showing ${shown} of ${all} steps. The others are still in the plan, and keep their ticks.`;
}

function readSearchedText(part) {
  const names = [...part.querySelectorAll('[data-name]')].map(({ dataset }) => dataset.name);
  return foldText([readContent(part), ...names].join(' '));
}

/** The spaces keep the end of one cell and the start of the next from passing for a word. */
function readContent(node) {
  if (node.nodeType !== Node.ELEMENT_NODE) return node.textContent;
  if (node.matches(CONTROLS)) return ' ';
  const content = [...node.childNodes].map(readContent).join('');
  return node.matches('td, th, dt, dd, div, p, label, .badge') ? ` ${content} ` : content;
}
