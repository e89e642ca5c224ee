import os from 'node:os';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { listActionAttempts } from '../../../src/activities/dispatch/attempt-log.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { defineKind, type ExecutionResult } from '../../../src/kinds/define-kind.ts';
import { replaceConfiguredKinds } from '../../../src/kinds/table.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aPayment, configurePayKind, PAID } from '../../support/scripted-kind.ts';
import { until } from '../../support/until.ts';

let desk: Desk;
beforeEach(async () => {
  desk = await openDesk();
});
afterEach(() => desk.close());

const DID_NOT = { by: 'olga', outcome: 'did_not_happen' };

describe('an execute that outlasts its timeout', () => {
  async function startOverdue(executorStartedAt = '2020-01-01T00:00:00.000Z') {
    let end!: (result: ExecutionResult | Promise<never>) => void;
    configurePayKind(() => new Promise((resolve) => (end = resolve)));
    const { draftId } = await proposePayment();
    const attempt = desk.carryOut(draftId).catch(() => undefined);
    onTestFinished(() => end(PAID));
    await until('the timeout', async () => (await listActionAttempts({ id: draftId, kind: 'pay' }, desk.store))[0]);
    await desk.lookUp(draftId);
    const executor = { id: 'one', host: os.hostname(), pid: process.pid, startedAt: executorStartedAt };
    await desk.store.executors.recordHeartbeat({ ...executor, seenAt: new Date().toISOString() });
    return { draftId, end, attempt };
  }

  async function proposePayment() {
    const request = aPayment({ timeoutSeconds: 1 });
    await desk.propose(request);
    return request;
  }

  it("can't be recorded as did-not-happen, and then completes", async () => {
    const { draftId, end, attempt } = await startOverdue();

    expect(await desk.reconcile(draftId, DID_NOT)).toMatchObject({ outcome: 'NotUnknown', isActivityOpen: true });
    end(PAID);
    await attempt;

    expect(await desk.outcome(draftId)).toMatchObject({ status: 'completed' });
  });

  it('can be recorded as did-not-happen once it has thrown', async () => {
    const { draftId, end, attempt } = await startOverdue();
    end(Promise.reject(new Error('socket hang up')));
    await attempt;

    expect(await desk.reconcile(draftId, DID_NOT)).toMatchObject({ outcome: 'accepted' });
  });

  it.each([
    ['the operator confirms that its executor has died', undefined, { workerDied: true }],
    ['another executor has replaced its own', '2999-01-01T00:00:00.000Z', {}],
  ])('can be recorded as did-not-happen if %s', async (_, executorStartedAt, more) => {
    const { draftId, end, attempt } = await startOverdue(executorStartedAt);

    expect(await desk.reconcile(draftId, { ...DID_NOT, ...more })).toMatchObject({ outcome: 'accepted' });
    end(PAID);
    await attempt;
  });
});

it.each<JsonObject>([
  { error: 'declined' },
  { object: 'error', status: 402, code: 'declined' },
  { text: 'The card was declined' },
])('leaves the outcome unknown if the receipt is %j', async (happened) => {
  configurePayKind(() => ({ happened }));

  expect(await desk.follow(aPayment())).toMatchObject({
    status: 'needs_reconciliation',
    error: expect.stringContaining('declined'),
  });
});

it.each<[string, unknown]>([
  ['false', { result: false }],
  ['the text of an error', 'Error: declined'],
  ['an error with a deep trace', { error: 'declined', trace: JSON.parse('['.repeat(101) + ']'.repeat(101)) }],
])('leaves the outcome unknown if the receipt is %s', async (_, happened) => {
  configurePayKind(() => ({ happened: happened as JsonObject }));

  expect(await desk.follow(aPayment())).toMatchObject({ status: 'needs_reconciliation' });
});

it("doesn't retry a failure that reports a timeout", async () => {
  let calls = 0;
  configurePayKind(() => ((calls += 1), { failed: 'The bank timed out', temporary: true }));

  expect(await desk.follow(aPayment())).toMatchObject({ status: 'needs_reconciliation' });
  expect(calls).toBe(1);
});

it('believes a failure that only names an argument called timeout', async () => {
  configurePayKind(() => ({ failed: 'timeout must be a number' }));

  expect(await desk.follow(aPayment())).toMatchObject({ status: 'completed_with_error' });
});

it('completes an action whose receipt repeats a word of failure from its arguments', async () => {
  configurePayKind(() => ({ happened: { text: 'Paid to Failed Banks Ltd' } }));
  const action = { kind: 'pay', target: { bank: 'Failed Banks Ltd' }, payload: {} };

  expect(await desk.follow(aPayment({ action }))).toMatchObject({ status: 'completed' });
});

it.each<[string, (token: string) => ExecutionResult]>([
  ['throws', (token) => ({ happened: Object.fromEntries(new Headers({ 'x-key': token })) })],
  ['returns', (token) => ({ failed: `The bank doesn't know ${token}.` })],
])('removes its credentials from an error that a module %s', async (_, execute) => {
  const definition = defineKind({
    target: z.object({}),
    payload: z.object({}),
    undo: 'yes',
    credentials: ['BANK_KEY'],
    summarize: () => 'Pay',
    execute: async ({ credentials }) => execute(credentials.BANK_KEY),
    lookUp: async ({ credentials }) => ({ unknown: `Nothing for ${credentials.BANK_KEY}` }),
  });
  replaceConfiguredKinds([{ name: 'pay', undo: { possible: 'yes', how: '' }, definition }]);
  onTestFinished(() => replaceConfiguredKinds([]));
  desk.configure({ settings: { ...desk.deps.settings, kindCredentials: { BANK_KEY: 'Zq81hfk2\nmmd0Kx7' } } });

  const { error } = await desk.follow(aPayment());

  expect(error).toContain('[removed]');
  expect(error).not.toContain('mmd0Kx7');
});
