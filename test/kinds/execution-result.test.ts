import { expect, it } from 'vitest';
import type { ExecutionResult } from '../../src/kinds/define-kind.ts';
import { normalizeLookUp, normalizeResult } from '../../src/kinds/execution-result.ts';

const normalize = (returned: unknown): ExecutionResult => normalizeResult(returned as ExecutionResult, 'refund');

it.each([null, false, undefined])('reads a failure with happened: %s as a failure', (happened) => {
  expect(normalize({ happened, failed: 'refused' })).toStrictEqual({ failed: 'refused' });
});

it('never retries a failure that comes with a receipt', () => {
  expect(normalize({ happened: { id: 7 }, failed: 'busy', temporary: true })).toStrictEqual({ happened: { id: 7 } });
});

it('reads an empty receipt without a failure as a success', () => {
  expect(normalize({ happened: null })).toStrictEqual({ happened: { note: expect.any(String) } });
});

it.each([
  [{ happened: false }, 'must return'],
  [{ error: 'declined' }, 'declined'],
])('leaves the outcome of %j unknown', (returned, message) => {
  expect(() => normalize(returned)).toThrow(message);
});

it.each([{ happened: null }, { happened: false }, { happened: [] }, { happened: undefined }, undefined])(
  "doesn't take the lookup %j for a success",
  (found) => {
    expect(normalizeLookUp(found as never, 'refund')).toStrictEqual({ unknown: expect.any(String) });
  },
);

it('leaves a rounded ID out of a receipt', () => {
  expect(normalize({ happened: { id: 2 ** 60, fee: 2 } })).toEqual({
    happened: { id: expect.stringContaining('2^53'), fee: 2 },
  });
});
