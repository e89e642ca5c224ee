import { expect, it } from 'vitest';
import { readExplicitTtl } from '../../../src/contract/dispatch/ttl.ts';
import { ActionRule } from '../../../src/contract/run/pipeline.ts';
import { explainDefeatedTimeout } from '../../../src/policy/dispatch/ttl.ts';
import { validateRunRequest } from '../../../src/policy/run/admission.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';

const aRule = (approval: object, ttlSeconds?: string) =>
  ActionRule.parse({ kind: 'webhook', approval: { approvers: [{ id: 'ana' }], ...approval }, ttlSeconds });
const aLevel = (afterSeconds: string, restartsClock = false) => [{ afterSeconds, to: [{ id: 'cto' }], restartsClock }];

it('keeps ttlSeconds unset in a loaded pipeline, although programs can read a number', () => {
  const loaded = ActionRule.parse(JSON.parse(JSON.stringify(aRule({}))));

  expect(loaded.ttlSeconds).toBe(86_400);
  expect(readExplicitTtl(loaded)).toBeUndefined();
});

it('keeps a ttlSeconds that a file or a program has set', () => {
  expect(readExplicitTtl(aRule({}, '1d'))).toBe(86_400);
  expect(readExplicitTtl(ActionRule.parse({ ...aRule({}), ttlSeconds: 60 }))).toBe(60);
});

it.each([
  [undefined, true],
  ['1d', false],
])('with ttlSeconds %s, accepts a two-day deadline: %s', (ttl, ok) => {
  const stage = anAgentStage([], { actions: [aRule({ timeoutSeconds: '2d' }, ttl)] });

  expect(validateRunRequest(aRunRequest([stage]), 'run')).toMatchObject({ ok });
});

it.each([
  [{ onTimeout: 'suspend' }, undefined, false],
  [{ onTimeout: 'suspend' }, '30d', true],
  [{ onTimeout: 'approve' }, '1d', true],
  [{ onTimeout: 'approve' }, '25h', false],
  [{ onTimeout: 'escalate', escalation: aLevel('1d') }, '47h', true],
  [{ onTimeout: 'escalate', escalation: aLevel('1d') }, '2d', false],
  [{ onTimeout: 'cancelRun', escalation: aLevel('1h', true) }, '1d', true],
  [{ onTimeout: 'reject' }, '1d', false],
])('warns about %j with ttlSeconds %s: %s', (approval, ttl, warns) => {
  expect(explainDefeatedTimeout(aRule(approval, ttl)) !== undefined).toBe(warns);
});
