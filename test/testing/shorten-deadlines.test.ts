import { describe, expect, it } from 'vitest';
import { Pipeline, type ApprovalSettings } from '../../src/contract/run/pipeline.ts';
import { validateRunRequest } from '../../src/policy/run/admission.ts';
import { shortenDeadlines } from '../../src/testing/shorten-deadlines.ts';
import { aGate, anAgentStage } from '../support/pipelines.ts';

const approvers = [{ id: 'ana' }];
const aLevel = (afterSeconds: string, restartsClock = false) => ({ afterSeconds, to: [{ id: 'cto' }], restartsClock });

/** Shortens the approval of an action, and returns its times. */
function shorten(approval: object, ttlSeconds = '24h') {
  const stage = anAgentStage([], { actions: [{ kind: 'webhook', approval: { approvers, ...approval }, ttlSeconds }] });
  const pipeline = shortenDeadlines(Pipeline.parse({ name: 'test', stages: [stage] }), ['work']);
  expect(validateRunRequest({ pipeline, requester: 'gus' }, 'run')).toMatchObject({ ok: true });
  const [action] = pipeline.stages.flatMap((each) => (each.kind === 'agent' ? each.actions : []));
  const { timeoutSeconds, escalation } = action!.approval as ApprovalSettings;
  return {
    timeout: timeoutSeconds,
    levels: escalation.map(({ afterSeconds }) => afterSeconds),
    ttl: action!.ttlSeconds,
  };
}

describe('the times of a shortened deadline', () => {
  // The default reminders are at 0.5 and 0.9 of the timeout.
  it.each([
    ['an action that expires at its deadline', {}, '24h', { timeout: 1, levels: [], ttl: 1 }],
    ['an action that outlives its request', { onTimeout: 'suspend' }, '2d', { timeout: 1, levels: [], ttl: 172_800 }],
    ['a level before the first reminder', { escalation: [aLevel('10m')] }, '24h', { timeout: 3, levels: [1], ttl: 3 }],
    ['a level between the reminders', { escalation: [aLevel('13h')] }, '24h', { timeout: 3, levels: [2], ttl: 3 }],
    ['a level after the last reminder', { escalation: [aLevel('23h')] }, '24h', { timeout: 13, levels: [12], ttl: 13 }],
    ['a level that is never reached', { escalation: [aLevel('25h')] }, '24h', { timeout: 1, levels: [1], ttl: 1 }],
    [
      'an action that expires first',
      { escalation: [aLevel('8h', true)], reminders: [] },
      '24h',
      { timeout: 2, levels: [1], ttl: 2 },
    ],
  ])('keep the order of events with %s', (_, approval, ttl, expected) => {
    expect(shorten(approval, ttl)).toEqual(expected);
  });

  it('leave an unset ttlSeconds unset', () => {
    const stage = anAgentStage([], { actions: [{ kind: 'webhook', approval: { approvers, onTimeout: 'suspend' } }] });

    expect(shortenDeadlines(Pipeline.parse({ name: 'test', stages: [stage] }), ['work']).stages).toMatchObject([
      { actions: [{ approval: { timeoutSeconds: 1 }, ttlSeconds: 86_400, hasDefaultTtl: true }] },
    ]);
  });

  it('are refused if whole seconds cannot keep the order', () => {
    expect(() => shorten({ escalation: [aLevel('1m')], reminders: [0.01] })).toThrow('use skipTime');
  });
});

describe('the name of a deadline', () => {
  const work = anAgentStage([], {
    plan: { agent: true, approval: { approvers } },
    actions: [{ kind: 'webhook', approval: { approvers } }],
  });
  const each = { kind: 'forEach', name: 'each', in: '[1]', stages: [aGate()] };
  const pipeline = Pipeline.parse({ name: 'test', stages: [work, each, anAgentStage([], { name: 'build' })] });

  it('changes only its approval, at any depth, and only in the copy', () => {
    const before = structuredClone(pipeline);

    expect(shortenDeadlines(pipeline, ['work/plan', 'ask']).stages).toMatchObject([
      {
        plan: { approval: { timeoutSeconds: 1 } },
        actions: [{ approval: { timeoutSeconds: 86_400 }, ttlSeconds: 86_400 }],
      },
      { stages: [{ approval: { timeoutSeconds: 1 } }] },
      { name: 'build' },
    ]);
    expect(pipeline).toEqual(before);
  });

  it.each([
    ['asks', 'did you mean ask?'],
    ['work/webhok', 'did you mean work/webhook?'],
    ['work', 'choose from work/plan, work/webhook'],
    ['build', 'declares no approval'],
  ])('is refused if it is %s', (name, advice) => {
    expect(() => shortenDeadlines(pipeline, [name])).toThrow(advice);
  });
});
