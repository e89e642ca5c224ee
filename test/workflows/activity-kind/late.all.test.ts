import { randomUUID } from 'node:crypto';
import { Context } from '@temporalio/activity';
import { Client, type ActivityClientInterceptor } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ruleOutEffect } from '../../../src/activity-kinds/rule-out-effect.ts';
import { currentDigest } from '../../../src/policy/dispatch/draft-state.ts';
import { openCli } from '../../cli/support/mandate-cli.ts';
import { aDispatch, dispatchApproved } from '../../support/dispatches.ts';
import { PageWorld } from '../../support/page-world.ts';
import { until } from '../../support/until.ts';
import { tool } from '../workflow-agent/model.ts';
import { ANA, World } from '../workflow-agent/world.ts';

// A result that has just missed a lookup waits a minute for the next.
const LOOKUP_SECONDS = 120;

const world = new World();
const taskQueue = randomUUID();
const payments: { invoice: string; activityId: string; end: (result: object) => void }[] = [];
const paymentsOf = (invoice: string) => payments.filter((each) => each.invoice === invoice);
const awaitPayment = (invoice: string) => until('the payment', () => paymentsOf(invoice)[0], LOOKUP_SECONDS);

async function Pay({ invoice }: { invoice: string }) {
  const { activityId } = Context.current().info;
  const result = await new Promise<object>((end) => payments.push({ invoice, activityId, end }));
  if (result instanceof Error) throw result;
  return result;
}

beforeAll(async () => {
  const pay = { activity: 'Pay', taskQueue, key: ['invoice'], timeoutSeconds: 1, nothingHappened: ['Declined'] };
  const kinds = [
    { ...pay, name: 'pay', undo: 'yes', returnedError: 'failed' },
    ...['pay_alone', 'pay_together'].map((name) => ({ ...pay, name })),
  ];
  await world.open({ config: { kinds } });
  await world.startWorker();
  await world.startWorker({ taskQueue, activities: { Pay } });
});
afterAll(async () => {
  for (const { end } of payments) end({});
  await world.close();
});

async function startPayment(kind = 'pay', terms = {}) {
  const id = randomUUID();
  const action = { kind, target: {}, payload: { invoice: id } };
  await dispatchApproved(world.mandate.client, aDispatch('', { draftId: id, action, ...terms }));
  const { end, activityId } = await awaitPayment(id);
  const read = async () => (await world.mandate.store.requests.get(id))!.state.draft!;
  return { id, end, read, activity: world.mandate.client.activity.getHandle(activityId) };
}

async function startOverdue(kind?: string) {
  const payment = await startPayment(kind);
  await until('the timeout', async () => (await payment.read()).errorCause?.code === 'activity_open');
  return payment;
}

describe.concurrent('an activity that outlasts its timeout', () => {
  it('completes its step without an operator, and the plan continues', async () => {
    const plan = { agent: true, exact: true, approval: ANA } as const;
    const run = await world.start({ stage: { plan, actions: [{ kind: 'pay', approval: 'none' }] } });
    const calls = ['first', 'second'].map((invoice) => tool('pay', { target: {}, payload: { invoice } }));
    (await (await run.next()).step(...calls)).finish('');
    await run.decide('approve');
    await run.action('needs_reconciliation');

    for (const invoice of ['first', 'second']) (await awaitPayment(invoice)).end({ paid: invoice });
    (await run.next()).finish();

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(paymentsOf('first')).toHaveLength(1);
  });

  it.for<[string, string, object, string?]>([
    ['a listed error', 'completed_with_error', ApplicationFailure.retryable('No funds', 'Declined')],
    ['a returned error', 'completed_with_error', { error: 'No funds' }],
    ['another error', 'needs_reconciliation', new Error('No funds')],
    ['a returned timeout', 'needs_reconciliation', { error: 'No funds check: timed out' }, 'reported_loss'],
  ])('and ends with %s is %s', async ([, status, result, code = 'other']) => {
    const { id, end, read } = await startOverdue();

    end(result);
    await until('the error', async () => (await read()).error?.includes('No funds'), LOOKUP_SECONDS);

    expect(await read()).toMatchObject({ status, errorCause: { code } });
    expect(paymentsOf(id)).toHaveLength(1);
  });

  it("stays open for another hour, after a stage's own timeout too", async () => {
    const { activity } = await startPayment('pay', { timeoutSeconds: 1_800 });

    expect((await activity.describe()).startToCloseTimeoutMs).toBeGreaterThanOrEqual((1_800 + 3_600) * 1_000);
  });

  it("can't be recorded as did-not-happen if it completes just before it's ended", async () => {
    const { id, end, read, activity } = await startOverdue();
    const { connection, options } = world.mandate.client;
    const finishFirst: ActivityClientInterceptor = {
      async terminate(input, next) {
        end({ paid: true });
        await activity.result();
        return next(input);
      },
    };
    const client = new Client({ connection, namespace: options.namespace, interceptors: { activity: [finishFirst] } });
    const digest = currentDigest(await read());

    const objection = await ruleOutEffect(client, { id, digest, kind: 'pay', by: 'olga', workerDied: true });

    expect(objection).toEqual({ message: expect.stringContaining('The action happened'), hasSucceeded: true });
  });

  it('is only ended by the command with --worker-died', async ({ onTestFinished }) => {
    const cli = await openCli({ TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace });
    onTestFinished(() => cli.remove());
    const { id, read, activity } = await startOverdue();
    const command = ['reconcile', id, 'did-not-happen', '--as', 'olga'];

    const refused = await cli.run(command);
    expect(refused).toMatchObject({ exitCode: 3, stdout: expect.stringMatching(/--worker-died.*doesn't stop/) });
    expect((await activity.describe()).status).toBe('RUNNING');

    expect(await cli.run([...command, '--worker-died'])).toMatchObject({ exitCode: 0 });
    expect((await activity.describe()).status).toBe('TERMINATED');
    expect((await read()).error).toBe('olga found that the worker had died and the action did not happen');
  });

  it('is only ended in the web UI if the operator ticks the box', async () => {
    const overdue = await Promise.all(['pay_alone', 'pay_together', 'pay_together'].map(startOverdue));
    const [alone, ...together] = overdue.map(({ id }) => id);
    const page = new PageWorld(world.mandate.store, { mandate: world.client });
    await page.people('omar');
    const cookie = await page.signIn('omar');
    const forms = (await (await page.get('/unknown', cookie)).text()).split('<form');

    for (const [path, id] of [
      [`/unknown/${alone}`, [alone!]],
      ['/unknown', together],
    ] as const) {
      const html = forms.map((each) => each.split('</form>')[0]!).findLast((each) => each.includes(id[0]))!;
      const form = /name="form" value="([^"]+)"/.exec(html)![1]!;
      const fields = { form, id, outcome: 'did_not_happen', reason: 'no payment' };
      expect(html).toContain('name="workerDied"');
      expect((await page.send(path, fields, cookie)).status).toBe(409);
      expect((await page.send(path, { ...fields, workerDied: 'on' }, cookie)).status).toBe(303);
    }
    for (const { read } of overdue) expect((await read()).status).toBe('completed_with_error');
  });
});

it('leaves a ledger that verifies', async () => {
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});
