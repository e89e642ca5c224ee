// The search in a long plan. It only hides rows, so their boxes stay in the form as they are.

const searchedTexts = new WeakMap();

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
  const query = toSearchText(typed);
  let [shown, all] = [0, 0];
  for (const list of document.querySelectorAll('#steps > .plan-steps, .step-table > .plan-steps')) {
    // A value that all steps share is only above them.
    const shared = [...list.parentElement.querySelectorAll(':scope > .plan-shared > .step-details')];
    const isShared = shared.some((part) => readSearchedText(part).includes(query));
    for (const row of list.querySelectorAll('[data-steps]')) {
      row.hidden = !isShared && !readSearchedText(row).includes(query);
      all += Number(row.dataset.steps);
      if (!row.hidden) shown += Number(row.dataset.steps);
    }
  }
  document.querySelector('.step-search [role=status]').textContent =
    shown === all ? '' : `Showing ${shown} of ${all} steps. The others are still in the plan, and keep their ticks.`;
}

function readSearchedText(part) {
  if (!searchedTexts.has(part)) {
    const names = [...part.querySelectorAll('[data-name]')].map(({ dataset }) => dataset.name);
    searchedTexts.set(part, toSearchText([part.textContent, ...names].join(' ')));
  }
  return searchedTexts.get(part);
}

/** "muller" finds "Müller", and "1200" finds "1,200.00". */
function toSearchText(text) {
  const plain = text.normalize('NFKD').replaceAll(/\p{M}|(?<=\d),(?=\d{3})/gu, '');
  return plain.replaceAll(/\s+/g, ' ').trim().toLowerCase();
}
