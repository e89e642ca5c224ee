// Similar requests that are decided together: the number of the selected ones, and the sum of their amounts.

for (const type of ['change', 'drafts-restored']) document.addEventListener(type, countBatches);
countBatches();

function countBatches() {
  for (const form of document.querySelectorAll('.batch-form')) {
    const boxes = [...form.querySelectorAll('[name=request]:checked')];
    form.classList.add('is-counted');
    for (const count of form.querySelectorAll('[data-chosen]')) count.textContent = String(boxes.length);
    // An update has turned off the buttons of a group that only stays for the text in it.
    const buttons = form.querySelectorAll('.buttons .button:not(.is-gone *)');
    for (const button of buttons) button.disabled = boxes.length === 0;
    const total = form.querySelector('[data-total]');
    if (!total) continue;
    const decimals = Number(total.dataset.total);
    const sum = boxes.reduce((units, box) => units + Number(box.dataset.amount), 0) / 10 ** decimals;
    const digits = { minimumFractionDigits: decimals, maximumFractionDigits: decimals };
    total.textContent = total.textContent.replace(/^[-\d.,]+/, sum.toLocaleString('en', digits));
  }
}
