import { expect, it } from 'vitest';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { AgentStage } from '../../../src/contract/run/pipeline.ts';
import { listActionWarnings, listLeftUndone } from '../../../src/policy/run/action-warnings.ts';
import type { ProposedAction } from '../../../src/policy/run/proposed-actions.ts';

type Step = [status: ProposedAction['status'], to: string, text: string, flaw?: ProposedAction['flaw']];

function toActions(steps: Step[], { kind = 'email', timesPlanned = 0 } = {}) {
  return steps.map(([status, to, text, flaw], index) => ({
    run: 'run-1',
    stage: 'work',
    kind,
    status,
    flaw,
    timesPlanned,
    digest: to + text,
    targetDigest: to || digestOf({}),
    payloadDigest: text,
    positions: { proposed: index, started: index, ended: index },
  }));
}

function warn(steps: Step[], { adapter = 'command', kind = 'email', timesPlanned = 0 } = {}) {
  const actions = toActions(steps, { kind, timesPlanned });
  return listActionWarnings({ agent: { adapter }, actions: [{ kind: 'email' }] } as AgentStage, actions, actions);
}

const sent = (to: string, text: string): Step => ['completed', to, text];
const withheld = (to: string, text: string): Step => ['refused', to, text, 'withheld'];

it.each<[string, Step[], string[]]>([
  ['a rejected copy of an action that ran', [sent('ben', 'Hi'), ['rejected', 'ben', 'Hi']], []],
  ['the same payload for another target', [['rejected', 'ben', 'Hi'], sent('fay', 'Hi')], ['action_not_run']],
  ['another payload without a target', [['rejected', '', 'Hi'], sent('', 'Bye')], ['action_not_run']],
  ['requested changes without a target', [['rejected', '', 'Hi', 'sent_back'], sent('', 'Hello')], []],
  ['an action that was withheld twice', [withheld('ben', 'Hi'), withheld('ben', 'Hi')], ['action_withheld']],
  ['a withheld target that was confirmed', [withheld('ben', 'Hi'), sent('ben', 'Hello')], []],
  ['one of two withheld targets', [withheld('ben', ''), withheld('fay', ''), sent('ben', '')], ['action_withheld']],
  ['a retry of an unknown outcome', [['needs_reconciliation', 'ben', 'Hi'], sent('ben', 'Hi')], ['action_unfinished']],
  ['identical actions', [sent('ben', 'Hi'), sent('ben', 'Hi')], ['action_repeated']],
])('the warnings after %s', (_, steps, codes) => {
  expect(warn(steps).map(({ code }) => code)).toEqual(codes);
});

it.each<[string, Step[], string[]]>([
  ['both ran', [sent('ben', 'Hi'), sent('ben', 'Hi')], []],
  ['a third ran', [sent('ben', 'Hi'), sent('ben', 'Hi'), sent('ben', 'Hi')], ['action_repeated']],
  ['the second failed', [sent('ben', 'Hi'), ['completed_with_error', 'ben', 'Hi']], ['action_failed']],
  ['the second was made up for', [sent('ben', 'Hi'), ['completed_with_error', 'ben', 'Hi'], sent('ben', 'Hi')], []],
])('the warnings if a plan lists an action twice and %s', (_, steps, codes) => {
  expect(warn(steps, { timesPlanned: 2 }).map(({ code }) => code)).toEqual(codes);
});

it("only warns of a coding agent's last delivery", () => {
  const rounds: Step[] = [['rejected', 'a', '1', 'sent_back'], sent('b', '2'), sent('b', '2')];

  expect(warn(rounds, { adapter: 'claude' })).toEqual([]);
  expect(warn([...rounds, ['expired', 'c', '3']], { adapter: 'claude' })).toHaveLength(1);
});

it("doesn't quote a kind that the agent made up", () => {
  const warnings = warn([['refused', '', '']], { kind: 'fire_ben' });

  expect(warnings).toHaveLength(1);
  expect(JSON.stringify(warnings)).not.toContain('ben');
});

it.each([
  ['claude-code', []],
  ['command', ['action_left_undone']],
])("a restart's push to its own branch only replaces a coding agent's failed one: %s", (adapter, codes) => {
  const all = toActions([['completed_with_error', 'run-1', 'c1'], sent('run-2', 'c2')], { kind: 'git_push' });
  const stage = { agent: { adapter }, actions: [{ kind: 'git_push' }] } as AgentStage;

  expect(listLeftUndone(stage, all.slice(0, 1), all).map(({ code }) => code)).toEqual(codes);
});
