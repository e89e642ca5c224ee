import { expect, it } from 'vitest';
import { parseCentsEdits } from '../../../src/cli/approval/cents.ts';
import { parseEditOptions } from '../../../src/cli/approval/edits.ts';

it('--edit refuses an integer beyond 2^53, and keeps one that is written as text', () => {
  expect(() => parseEditOptions(['id=9007199254740993'])).toThrow(
    /^--edit id: 1:1: 9007199254740993 is too large for a number, and would become 9007199254740992; write it as text/,
  );
  expect(parseEditOptions(['id="9007199254740993"'])).toEqual({ id: '9007199254740993' });
  expect(parseEditOptions(['id=9007199254740993'], { id: '1' })).toEqual({ id: '9007199254740993' });
});

it('--edit refuses 100.00 for an amount in cents, because JSON would make 100 of it', () => {
  const refund = { action: { kind: 'refund', target: {}, payload: { amount: 24900, rate: 2 } }, inCents: ['amount'] };

  expect(() => parseCentsEdits(['amount=100.00'], refund)).toThrow(/100.00 has decimals.*write 9990 for 99.90/);
  expect(parseCentsEdits(['amount=10000', 'rate=1.0'], refund)).toEqual([
    { field: 'amount', before: 24900, typed: '10000' },
  ]);
});
