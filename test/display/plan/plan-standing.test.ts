import { describe, expect, it } from 'vitest';
import { getPlanStanding, type PlanFacts } from '../../../src/display/plan/plan-standing.ts';

const decided = (status: NonNullable<PlanFacts['request']>['status'], more = {}) => ({
  request: { status, votes: [], needs: { approvals: 1 }, ...more },
  lacksProgress: true,
});
const open = (step: number, cause: string) => [{ step, actionId: 'a', cause, waitsFor: 'it' }];
const hold = { scope: 'run', text: 'Paused.' } as const;

describe("a plan's standing", () => {
  it.each<[string, PlanFacts, string[]]>([
    ['waiting', { ...decided('suspended'), position: { hold } }, ['resume']],
    ['rejected', decided('rejected', { votes: [{ by: 'ana', verdict: 'reject', reason: 'no' }] }), []],
    ['expired', decided('expired', { default: 'reject' }), []],
    ['approved', decided('expired', { default: 'approve' }), []],
    ['replaced', { ...decided('superseded'), successorId: 'next' }, ['open_successor']],
    ['withdrawn', decided('cancelled'), []],
    ['stopped', { ...decided('approved'), isAwaited: true, hasAgentEnded: true }, []],
    ['stopped', { position: { due: 2, isAbandoned: true, hold } }, []],
    [
      'stopped',
      { stop: { step: 1, cause: 'ended', reason: '' }, position: { open: open(1, 'restored') } },
      ['reconcile'],
    ],
    ['rechecking', { position: { due: 1, recheck: 'changed' } }, []],
    ['held', { position: { due: 1, recheck: 'reading', hold } }, ['resume']],
    ['running', { position: { due: 1, open: [{ step: 1, actionId: 'a', isExecuting: true }], hold } }, ['resume']],
    ['running', { position: { due: 3, open: open(1, 'unknown_outcome') } }, ['reconcile']],
    ['unknown', { position: { open: open(1, 'unknown_outcome'), hasMissedSteps: true } }, ['reconcile']],
    ['step_waiting', { position: { due: 1, open: open(1, 'debounced') } }, []],
    ['partly_done', { position: { hasMissedSteps: true } }, []],
  ])('is %s for %j', (state, facts, moves) => {
    const standing = getPlanStanding(facts);

    expect([standing.state, standing.next.map((move) => move.do)]).toEqual([state, moves]);
  });
});
