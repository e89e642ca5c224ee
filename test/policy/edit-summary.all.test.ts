import { expect, it } from 'vitest';
import { summarizeEdits } from '../../src/policy/call/edit-summary.ts';

const FILLER = 'We value your business. '.repeat(60);

it('quotes each changed passage of a long text, and not the rest', () => {
  const write = (name: string, offer: string) => ({ body: `Dear ${name}, ${FILLER}We offer ${offer}. ${FILLER}` });

  const summary = summarizeEdits(write('Anna', '40%'), write('Eva', '10%'));

  expect(summary).toMatch(/"Dear Anna.*" is now "Dear Eva.*We offer 40%.*" is now ".*We offer 10%/);
  expect(summary.length).toBeLessThan(500);
});

it('names the changes deep inside records and lists', () => {
  const before = { record: { notes: FILLER, fax: '1', lines: [{ text: FILLER, count: 1 }] } };
  const after = { record: { notes: FILLER, lines: [{ text: FILLER, count: 2 }] }, cc: ['lea'] };

  expect(summarizeEdits(before, after)).toBe(
    'An approver changed these arguments: record, cc. record.fax was removed. record.lines[0].count is now 2. cc is now ["lea"].',
  );
});

it('says when there are too many changes, and keeps the short ones', () => {
  const summary = summarizeEdits({ body: FILLER, seats: 5 }, { body: 'Something else. '.repeat(9_000), seats: 6 });

  expect(summary).toMatch(/seats is now 6\. There are too many changes in body /);
});
