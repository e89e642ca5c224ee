import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { placeDecision, type OpenedRequest } from '../../../src/policy/run/place-decision.ts';

const first = { requestId: 'first', askedAtMs: 10 };
const firstEnded = { ...first, endedAtMs: 20 };
const second = { requestId: 'second', askedAtMs: 30 };

it.each([
  ['an approval goes to the only request', 'approve', 15, [first], 'first'],
  ['an approval before the first request has none', 'approve', 5, [first], undefined],
  ['an approval ignores a request that opened after it', 'approve', 15, [second, firstEnded], 'first'],
  ['an approval after the second request has none', 'approve', 35, [second, firstEnded], undefined],
  ['a rejection before the first request has none', 'reject', 5, [first], undefined],
  ['a rejection after the only request has none', 'reject', 25, [firstEnded], undefined],
  ['a rejection goes to the only open request', 'reject', 35, [second, firstEnded], 'second'],
  ['a rejection of two open requests has none', 'reject', 35, [second, first], undefined],
  ['a rejection after all requests has none', 'reject', 45, [{ ...second, endedAtMs: 40 }, firstEnded], undefined],
  ['an approval that a reset has repeated has none', 'approve', undefined, [first], undefined],
] as const)('without a request id, %s', (_title, verdict, arrivedAtMs, requests, expected) => {
  const placed = placeDecision({ verdict, requestId: undefined, arrivedAtMs }, requests);

  expect('requestId' in placed ? placed.requestId : undefined).toBe(expected);
});

it('gives a decision only to a named request of the same run', () => {
  const decision = { verdict: 'approve', arrivedAtMs: 35 } as const;

  expect(placeDecision({ ...decision, requestId: 'first' }, [second, first])).toEqual({ requestId: 'first' });
  expect(placeDecision({ ...decision, requestId: 'other' }, [first])).toHaveProperty('refusal');
});

it("trusts the run's own list more than the clock of a worker", () => {
  const decision = { verdict: 'approve', requestId: undefined, arrivedAtMs: 5, listed: ['first'] } as const;

  expect(placeDecision(decision, [first])).toEqual({ requestId: 'first' });
});

it('chooses the same request however late a worker reads the decision', () => {
  const time = fc.integer({ min: 0, max: 20 });
  const spans = fc.array(fc.tuple(time, time), { maxLength: 4 });
  fc.assert(
    fc.property(fc.constantFrom('approve', 'reject'), time, spans, (verdict, arrivedAtMs, given) => {
      const later = given.map(([askedAtMs, length], index) => ({
        requestId: String(index),
        askedAtMs,
        endedAtMs: askedAtMs + length,
      }));
      const atOnce = later.flatMap(({ endedAtMs, ...open }): OpenedRequest[] => {
        if (open.askedAtMs > arrivedAtMs) return [];
        return [endedAtMs < arrivedAtMs ? { ...open, endedAtMs } : open];
      });
      const decision = { verdict, requestId: undefined, arrivedAtMs };

      expect(placeDecision(decision, later)).toEqual(placeDecision(decision, atOnce));
    }),
  );
});
