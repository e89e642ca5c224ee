import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { proveDecision } from '../../../src/client.ts';
import { signProof } from '../../../src/client/prove-order.ts';
import { requestIdOf } from '../../../src/contract/ids.ts';
import { requestStatusText } from '../../../src/policy/approval/request-state.ts';
import type { OpenRequest } from '../../../src/workflows/messages.ts';
import { ask } from '../../support/ask.ts';
import { withEnoughTime } from '../../support/enough-time.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { PlainRun } from '../../support/plain-run.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';

type Signal = readonly [name: string, ...args: unknown[]];
type Receiver = 'run' | 'request';

const ANA = { by: 'ana' };
const RECEIVERS = ['run', 'request'] as const;

let mandate: Mandate;

interface Waiting extends Record<Receiver, PlainRun> {
  readonly open: Required<OpenRequest>;
}

/** Starts a run whose first gate waits for ana. The timeout would approve it, and also the next one. */
async function startWaiting(): Promise<Waiting> {
  const next = { ...aGate({ timeoutSeconds: 1, onTimeout: 'approve' }), name: 'next' };
  const run = await PlainRun.start(mandate.client, aRunRequest([aGate({ onTimeout: 'approve' }), next]));
  const open = await run.waitForRequest();
  return { run, open, request: new PlainRun(mandate.client.workflow.getHandle(open.workflowId)) };
}

/** Sends a signal that is refused, and returns the people who have objected in the run. */
async function sendRefused(waiting: Waiting, receiver: Receiver, [name, ...args]: Signal): Promise<string[]> {
  await waiting[receiver].signal(name, ...args);
  await waiting.run.waitForDetails('Refused:');
  return mandate.store.rejections.listObjectors(waiting.run.id);
}

describe('in a trusted namespace', () => {
  beforeAll(async () => {
    mandate = await startMandate();
  });
  afterAll(() => mandate.stop());

  describe.each(RECEIVERS)('a signal to the %s', (receiver) => {
    it.concurrent.each<[Signal]>([
      [['deny', ANA]],
      [['no', 'ana']],
      [['approved', ANA]],
      [['decide', { ...ANA, verdict: 'deny' }]],
      [['approve', { ...ANA, verdict: 'reject' }]],
      [['approve', { user: { id: 'ana' }, approved: false }]],
      [['approve', 'ana', false]],
      [['deny', 'order-17', 'ana']],
      [['cancel', { ...ANA, comment: 'stop' }]],
      [['supersede', ANA]],
    ])('disables approval on timeout: %j', async (signal) => {
      const waiting = await startWaiting();

      expect(await sendRefused(waiting, receiver, signal)).toContain('ana');

      await until('the changed timeout', async () => (await waiting.run.listOpen())[0]?.text.includes('expires'));
    });

    it.concurrent.each<[Signal]>([
      [['deny']],
      [['progress', { note: 'a private text' }]],
      [['approve', { ...ANA, digest: `sha256:${'0'.repeat(64)}` }]],
      [['approve', { ...ANA, requestId: 'another' }]],
    ])('is no objection: %j', async (signal) => {
      expect(await sendRefused(await startWaiting(), receiver, signal)).toEqual([]);
    });

    it.concurrent('that is too large to read is an objection of any approver', async () => {
      const signal: Signal = ['deny', { ...ANA, notes: 'x'.repeat(200_000) }];

      expect(await sendRefused(await startWaiting(), receiver, signal)).toEqual(['']);
    });
  });

  it.concurrent('an early `deny` makes a gate expire as rejected, and says why', async () => {
    const input = aRunRequest([aGate({ timeoutSeconds: 1, onTimeout: 'approve' })]);

    const run = await PlainRun.start(mandate.client, input, ['deny', { approver: 'ana' }]);

    const error = expect.stringContaining('a signal from ana was refused');
    expect(await run.result()).toMatchObject({ status: 'rejected', stages: [{ error }] });
    const stored = await mandate.store.runs.get((await run.result()).runId ?? '');
    expect(stored?.stages).toMatchObject([{ errorCode: 'expired' }]);
  });

  it.concurrent('`deny` also protects a request without a run', async () => {
    const request = await ask(mandate.client, { onTimeout: 'approve' });

    await request.signal('deny', { approver: 'ana' });

    await new PlainRun(request).waitForDetails('Refused:');
    const stored = await mandate.store.requests.get(requestIdOf(request.workflowId));
    expect(stored?.state.question?.approval.terms.onTimeout).toBe('reject');
  });

  it.concurrent('a repeated or late approval lets the next gate pass on timeout', async () => {
    const { run, open } = await startWaiting();
    await run.signal('pause', ANA);
    await Promise.all([run.signal('approve', ANA), run.signal('approve', ANA)]);
    await until('the approval', async () => (await run.listOpen()).length === 0);

    await run.signal('approve', { ...ANA, requestId: open.requestId, decisionId: 'late', reason: null });
    await run.waitForDetails('(AlreadyDecided)');
    await run.signal('resume', ANA);

    expect(await run.result()).toMatchObject({ status: 'completed', approvals: [{}, { default: 'approve' }] });
  });

  it('signals that were sent in time apply, although no worker ran until after the deadline', async () => {
    const cases: readonly (readonly [Receiver | 'other', Signal])[] = [
      ['run', ['deny', ANA]],
      ['run', ['cancel', { ...ANA, comment: 'stop' }]],
      ['request', ['deny', ANA]],
      ['request', ['reject', 'ana', 'too expensive']],
      ['other', ['approve', { ...ANA, verdict: 'reject' }]],
    ];
    await withEnoughTime(async (seconds) => {
      const timeoutSeconds = 3 * seconds;
      const deadlineMs = Date.now() + timeoutSeconds * 1_000;
      const started = await Promise.all(cases.map(() => startTwoGates(timeoutSeconds)));
      const latestDeadlineMs = Date.now() + timeoutSeconds * 1_000;
      await mandate.rest();
      await Promise.allSettled(cases.map(async ([to, [name, ...args]], at) => started[at]?.[to].signal(name, ...args)));
      const isInTime = Date.now() < deadlineMs;
      await sleep(Math.max(latestDeadlineMs + 100 - Date.now(), 0));
      // A late approval moves the request's clock past the deadline.
      await Promise.allSettled(started.map(({ run, requestId }) => run.signal('approve', { ...ANA, requestId })));
      await mandate.work();
      if (!isInTime) return false;

      const ends = started.map(({ requestId }) =>
        until('the end of the request', async () => {
          const { approval } = (await mandate.store.requests.get(requestId))?.state.question ?? {};
          return approval !== undefined && approval.status !== 'pending' && requestStatusText(approval);
        }),
      );
      const expired = 'expired';
      expect(await Promise.all(ends)).toEqual([expired, expired, expired, 'rejected', expired]);
      return true;
    });
  });
});

async function startTwoGates(
  timeoutSeconds: number,
): Promise<Record<Receiver | 'other', PlainRun> & { requestId: string }> {
  const branches = [[aGate({ timeoutSeconds, onTimeout: 'approve' })], [{ ...aGate(), name: 'other' }]];
  const run = await PlainRun.start(mandate.client, aRunRequest([{ kind: 'parallel', name: 'both', branches }]));
  const findRequest = (stage: string) =>
    until(`the request of ${stage}`, async () => {
      const states = await mandate.store.requests.listStates({ run: run.id, limit: 2 });
      return states.find(({ question }) => question?.subject.stage === stage);
    });
  const [own, other] = await Promise.all([findRequest('ask'), findRequest('other')]);
  const toHandle = ({ workflowId }: typeof own): PlainRun =>
    new PlainRun(mandate.client.workflow.getHandle(workflowId));
  return { run, request: toHandle(own), other: toHandle(other), requestId: own.requestId };
}

describe('where decisions need a proof', () => {
  let token: string;
  beforeAll(async () => {
    mandate = await startMandate({ env: { MANDATE_TRUST_NAMESPACE: 'no' } });
    token = await tokenFor(mandate.store, 'ana');
  });
  afterAll(() => mandate.stop());

  describe.each(RECEIVERS)('a signal to the %s', (receiver) => {
    it.concurrent.each([
      ['reject', 'deny', {}],
      ['reject', 'approve', {}],
      ['deny', 'deny', {}],
      ['approve', 'approve', { approved: false }],
    ])('is an objection if it was signed as %s, and sent as %s with %j', async (verdict, name, more) => {
      const waiting = await startWaiting();
      const { requestId, digest } = waiting.open;
      const fields = { digest, decisionId: 'mine', reason: 'no' };
      const proof = signProof(token, { ...fields, requestId, verdict } as never);

      expect(await sendRefused(waiting, receiver, [name, { ...fields, proof, ...more }])).toEqual(['ana']);
    });

    it.concurrent('is no objection without a proof', async () => {
      expect(await sendRefused(await startWaiting(), receiver, ['deny', ANA])).toEqual([]);
    });

    it.concurrent('is no objection if it is a signed approval of an outdated action', async () => {
      const waiting = await startWaiting();
      const decision = { verdict: 'approve', digest: `sha256:${'0'.repeat(64)}` } as const;
      const { verdict: _verdict, ...signed } = proveDecision(token, waiting.open.requestId, decision);

      expect(await sendRefused(waiting, receiver, ['approve', signed])).toEqual([]);
    });
  });
});
