import { expect, it } from 'vitest';
import { citeRejection } from '../../../src/policy/approval/earlier-rejection.ts';
import { UNSTARTED } from '../../../src/policy/call/unstarted.ts';
import { explainStoredError } from '../../../src/server/record/outcome-reason.ts';

it.each(['Booking 1016 was not found.', 'Order A-1042 was already refunded.'])('shows "%s"', (error) => {
  expect(explainStoredError(error)).toEqual({ reason: error });
});

it("shows an approver's reason, however technical", () => {
  const error = 'Rejected by ana: 24900 is too much for a worker';

  expect(explainStoredError(error, { code: 'rejected' })).toEqual({ reason: error });
});

it.each(['amount 24900 exceeds the balance', 'TypeError: x is undefined', '{"code":7}'])('folds "%s"', (error) => {
  expect(explainStoredError(error)).toEqual({ detail: error });
});

it.each([
  [UNSTARTED, 'unstarted'],
  ['connect ETIMEDOUT 192.0.2.1:443', 'other'],
] as const)('summarizes and folds "%s"', (error, code) => {
  expect(explainStoredError(error, { code })).toEqual({ reason: expect.stringMatching(/^[\w' ]+$/), detail: error });
});

it("names the reason for an action outside its agent's scope, and folds the stored error", () => {
  const error = "The target is outside the stage's scope.";

  expect(explainStoredError(error, { code: 'out_of_scope' })).toEqual({
    reason: "it's outside what the agent is permitted to do",
    detail: error,
  });
});

it('leaves the ID out of an earlier rejection', () => {
  const error = `Rejected by ana: ${citeRejection('too much', 'Sa2zp')}`;

  const { reason } = explainStoredError(error, { code: 'rejected_earlier', rejectedIn: 'Sa2zp' });

  expect(reason).toBe('Rejected by ana: too much (in an earlier request)');
});
