import { describe, expect, it } from 'vitest';
import { actionTools, keepPlan, type Turn } from '../../../packages/tools/turn/index.ts';

const NEXT_TURN: Turn = {
  protocol: 1,
  runId: 'invoices',
  stage: 'work',
  agentId: 'agent',
  phase: 'EXECUTE',
  exactPlan: true,
  listsActions: true,
  mayClearPlan: true,
  objective: 'File the invoices.',
  prompt: 'File the invoices.',
  actions: [],
  earlier: [],
  inputs: {},
  artifacts: [],
  turn: {},
};
const RECHECK: Turn = { ...NEXT_TURN, rechecksPlan: true };

describe('a turn that rechecks a plan', () => {
  it('gets keep_plan instead of finish', () => {
    expect(Object.keys(actionTools(RECHECK))).toEqual(['clear_plan', 'keep_plan', 'give_up']);
    expect(Object.keys(actionTools(NEXT_TURN))).toEqual(['clear_plan', 'finish', 'give_up']);
  });

  it('is told that clear_plan withdraws the approved plan', () => {
    expect(actionTools(RECHECK)['clear_plan']?.description).toContain('Withdraws the latest plan');
    expect(actionTools(NEXT_TURN)['clear_plan']?.description).not.toContain('approved');
  });

  it.each([{}, { text: ' \n' }, { text: 7 }])("doesn't end if keep_plan gets %j", async (input) => {
    expect(await actionTools(RECHECK)['keep_plan']?.execute(input)).toEqual({
      outcome: 'refused',
      reason: expect.stringContaining('"text"'),
    });
  });

  it('refuses an empty reason without an event', async () => {
    expect(await keepPlan(' ')).toMatchObject({ outcome: 'refused' });
  });
});
