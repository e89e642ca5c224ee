import { expect, it } from 'vitest';
import { eventText } from '../../../src/cli/run/event-text.ts';
import { applyEvent, UNSTARTED_RUN, type LiveRun } from '../../../src/cli/run/live-run.ts';
import { runTreeLines } from '../../../src/cli/run/tree.ts';
import type { RunEvent } from '../../../src/client.ts';

const at = (second: number): string => new Date(Date.UTC(2026, 0, 1, 12, 0, second)).toISOString();

/** Returns a ledger event after a number of seconds. */
function event(second: number, type: RunEvent['type'], body: object, agent: string | null = null): RunEvent {
  return { type, position: second, time: at(second), agent, body } as unknown as RunEvent;
}

const BEGINNING = [
  event(0, 'run.started', {
    pipeline: 'release',
    requester: 'gus',
    stages: [
      { path: 'stages[0]', name: 'build', kind: 'agent', agentId: 'builder' },
      { path: 'stages[1]', name: 'look', kind: 'parallel' },
      { path: 'stages[1].branches[0][0]', name: 'ask', kind: 'gate' },
      { path: 'stages[10]', name: 'last', kind: 'gate' },
      { path: 'stages[2]', name: 'tell', kind: 'agent', agentId: 'teller' },
    ],
  }),
  event(1, 'stage.started', { path: 'stages[0]', name: 'build', kind: 'agent' }),
  event(1, 'phase.entered', { stage: 'build', phase: 'BOOTSTRAP' }, 'builder'),
  event(3, 'phase.entered', { stage: 'build', phase: 'EXECUTE' }, 'builder'),
];
const runAfter = (...events: readonly RunEvent[]): LiveRun => events.reduce(applyEvent, UNSTARTED_RUN);
const drawn = (run: LiveRun, second: number, height = 40): string[] =>
  runTreeLines(run, Date.parse(at(second)), height);

it('shows stages in order, with the phases of running agents', () => {
  expect(drawn(runAfter(...BEGINNING), 65)).toEqual([
    'release  1 min 5 s',
    '  > build (agent builder)  1 min 4 s  BOOTSTRAP 2 s, EXECUTE 1 min 2 s',
    '  · look (parallel)',
    '    · ask (gate)',
    '  · tell (agent teller)',
    '  · last (gate)',
  ]);
});

it('shows open requests with missing approvers and remaining time', () => {
  const asked = { requestId: 'q1', title: 'Ship it?', timeoutSeconds: 60, stage: 'build' };
  const waiting = [
    ...BEGINNING,
    event(5, 'approval.requested', { ...asked, approvers: [{ id: 'ana' }, { id: 'ben' }] }),
    event(6, 'approval.decision', { requestId: 'q1', by: 'ana', verdict: 'approve' }),
  ];

  expect(drawn(runAfter(...waiting), 15)[2]).toBe('    waiting for ben, 50 s left: Ship it?');
  const overdue = runAfter(...waiting, event(65, 'approval.suspended', { requestId: 'q1' }));
  expect(drawn(overdue, 70)[2]).toBe('    waiting for ben, overdue: Ship it?');
  const ended = runAfter(...waiting, event(9, 'approval.ended', { requestId: 'q1', status: 'approved' }));
  expect(drawn(ended, 15)).toHaveLength(6);
});

it('shows the agents of a list when it starts', () => {
  const entry = { path: 'stages[2].each[0][0]', name: 'check[0]', kind: 'agent' };
  const stages = [{ ...entry, agentId: 'checker' }];
  const listed = runAfter(
    ...BEGINNING,
    event(4, 'stage.started', { path: 'stages[2]', name: 'each', kind: 'forEach', stages }),
  );

  expect(drawn(listed, 4)).toContain('    · check[0] (agent checker)');
  expect(eventText(event(4, 'stage.started', entry), listed)).toMatch(/> check\[0\] \(agent checker\) started$/);
});

it('shows a delayed action until it starts', () => {
  const draft = { draftId: 'd1', kind: 'webhook' };
  const limited = [
    ...BEGINNING,
    event(4, 'draft.deferred', { ...draft, reason: 'too many', until: at(34) }, 'builder'),
  ];

  expect(drawn(runAfter(...limited), 4)[2]).toBe('    waiting, 30 s left: webhook: too many');
  expect(drawn(runAfter(...limited, event(34, 'effect.claimed', draft, 'builder')), 35)).toHaveLength(6);
});

it('adds stages that were unknown before', () => {
  const run = runAfter(
    ...BEGINNING,
    event(4, 'stage.started', { path: 'stages[1].each[1]', name: 'more', kind: 'gate' }),
  );

  expect(drawn(run, 4)).toContain('    > more (gate)  0 s');
});

it('prefers running stages if lines are limited', () => {
  expect(drawn(runAfter(...BEGINNING), 3, 3)).toEqual([
    'release  3 s',
    expect.stringContaining('build') as string,
    '  and 4 more',
  ]);
});

it('formats an event on one line without control characters', () => {
  const run = runAfter(...BEGINNING);
  const refused = event(7, 'violation', { type: 'SCOPE_VIOLATION', message: 'a\u001b[2Jb\nc' }, 'builder');

  expect(eventText(refused, run)).toMatch(/^ +7 s {2}agent builder broke a rule \(SCOPE_VIOLATION\): a\P{C}+$/u);
  const decision = { outcome: 'Invalid', by: 'ana', message: 'reson: unknown field' };
  expect(eventText(event(7, 'approval.refused', decision), run)).toMatch(/refused a decision by ana: reson: u/);
  const said = { line: 3, reason: 'sumary: unknown field' };
  expect(eventText(event(7, 'message.refused', said, 'builder'), run)).toMatch(
    /line 3 that agent builder printed was refused: sumary/,
  );
  expect(eventText(event(7, 'output.recorded', {}), run)).toBeUndefined();
});

it("gives the command that reaches a project's server for an unknown outcome", () => {
  const unknown = event(4, 'effect.unknown', { draftId: 'a1', kind: 'mail', error: 'no answer' }, 'builder');
  const run = applyEvent({ ...runAfter(...BEGINNING), cli: 'MANDATE_DATA=data mandate' }, unknown);

  for (const text of [eventText(unknown, run, true), run.waits[0]?.title])
    expect(text).toContain('MANDATE_DATA=data mandate reconcile a1');
});
