import { formatTwoColumns } from '../src/values/plain-text.ts';
import { VENDOR_BUDGET } from './invoices/plan.ts';
import { BUDGET } from './jobs.ts';
import type { Report } from './report.ts';

/** The figures under each other, then what does not balance. */
export function formatReport(report: Report): string {
  const { seconds, unknown, jobs, chats, outages, runs, invoices, customers, wages, ledger } = report;
  const rows: [string, string][] = [];
  const row = (name: string, value: string | number): void => {
    rows.push([name, String(value)]);
  };
  row('seed', report.seed);
  row('store', report.store);
  row('disturbed, then at rest (s)', `${seconds.disturbed.toFixed(0)}, ${seconds.rest.toFixed(0)}`);
  row('dispatches', report.dispatches);
  for (const [status, count] of Object.entries(report.ends)) row(`  ${status}`, count);
  row('delivered', report.delivered);
  for (const [what, count] of Object.entries(report.disturbances)) row(what, count);
  row('deferred by limits', report.deferred);
  row('late truths', report.lateTruths);
  for (const [by, count] of Object.entries(report.claimsSettledBy)) row(`claims settled by ${by}`, count);
  row('outcome unknown', unknown.drafts);
  for (const [by, count] of Object.entries(unknown.settledBy)) row(`  settled by ${by}`, count);
  row(
    'jobs of agents',
    Object.values(jobs.ends).reduce((sum, count) => sum + count, 0),
  );
  for (const [status, count] of Object.entries(jobs.ends)) row(`  ${status}`, count);
  row('paid', jobs.paid);
  row('most that an agent paid unasked', `${Math.max(0, ...Object.values(jobs.unasked))} of ${BUDGET}`);
  for (const [status, count] of Object.entries(jobs.answers)) row(`calls answered with ${status}`, count);
  for (const [verdict, count] of Object.entries(jobs.decisions)) row(`people said ${verdict}`, count);
  row('refunds paid in chats', chats.paid);
  row('  to a changed account', chats.paidAfterChange);
  row('  after a temporary failure', chats.paidAfterRefusal);
  row('  attempts refused temporarily', chats.refused);
  for (const [result, count] of Object.entries(chats.withdrawals)) row(`  withdrawals answered with ${result}`, count);
  for (const [status, count] of Object.entries(chats.answers)) row(`  calls answered with ${status}`, count);
  for (const [verdict, count] of Object.entries(chats.votes)) row(`  people said ${verdict}`, count);
  for (const [status, count] of Object.entries(chats.delivered)) row(`  pollers delivered ${status}`, count);
  row('calls with lost answers or an outage', outages.calls);
  row('  "Not confirmed", and ran after approval', outages.ranUnconfirmed);
  row('  "Not done", and unused after approval', outages.approvedNotDone);
  row('  "Not done" while the server was down', outages.refused);
  row('  "Not done", and ran when made again', outages.ranAsRepeat);
  row('  claims given back', outages.givenBack);
  row('  outcomes reported after the outage', outages.reportedLate);
  row('  watched calls reported after it', outages.watchedReportedLate);
  row('effects of workflow agents', runs.effects);
  row('  approved by an exact plan', runs.covered);
  row('    that followed another plan', runs.replanned);
  for (const [end, count] of Object.entries(runs.ends)) row(`  runs: ${end}`, count);
  for (const [verdict, count] of Object.entries(runs.decisions)) row(`  people said ${verdict}`, count);
  row('runs that paid invoices', invoices.runs);
  row('  invoices paid', invoices.paid);
  row('  most that a vendor got unasked', `${Math.max(0, ...Object.values(invoices.unasked))} of ${VENDOR_BUDGET}`);
  for (const [end, count] of Object.entries(invoices.ends)) row(`  actions: ${end}`, count);
  row('runs that closed a customer', customers.runs);
  for (const [end, count] of Object.entries(customers.ends)) row(`  steps: ${end}`, count);
  row('runs with identical steps', wages.runs);
  row('  payments', wages.paid);
  for (const [verdict, count] of Object.entries(wages.repeats)) row(`  repeats: ${verdict}`, count);
  for (const { temporal, gap, restricted } of report.restores) {
    const gapSeconds = gap && Math.round((Date.parse(gap.until) - Date.parse(gap.from)) / 1_000);
    row(`restore with Temporal's data ${temporal}`, gapSeconds === undefined ? 'no gap' : `gap of ${gapSeconds} s`);
    row('  restrictions that held', `${restricted.filter(({ hasPaid }) => !hasPaid).length} of ${restricted.length}`);
  }
  row('double effects', report.doubleEffects);
  row('lost', report.lost);
  row('ledger', ledger.ok ? `sound, ${ledger.entries} entries` : `BROKEN: ${ledger.broken.reason}`);
  if (ledger.report !== undefined)
    row('  report rows compared with it', ledger.report.rows + ledger.report.allowedRows);
  const faults = report.faults.map(({ book, id, why }) => `${book}: ${id}: ${why}`);
  return [formatTwoColumns(rows), ...faults, report.ok ? 'Every book balances.' : 'NOT BALANCED.'].join('\n');
}
