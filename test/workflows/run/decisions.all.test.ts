import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, proveDecision, type RunRequest } from '../../../src/client.ts';
import { signRequest } from '../../../src/client/sign-request.ts';
import { requestStatusText } from '../../../src/policy/approval/request-state.ts';
import { openDatabase } from '../../../src/store/open.ts';
import type { OpenRequest } from '../../../src/workflows/messages.ts';
import { withEnoughTime } from '../../support/enough-time.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aCondition, aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { PlainRun } from '../../support/plain-run.ts';
import { reset, resetPoints } from '../../support/resets.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';

type Stage = RunRequest['pipeline']['stages'][number];
type Approval = Parameters<typeof aGate>[0];

const ANA = { by: 'ana' };
const BOTH = { approvers: [{ id: 'ana' }, { id: 'ben' }] };
const SOON_APPROVED = { timeoutSeconds: 1, onTimeout: 'approve' } as const;

let mandate: Mandate;

const gate = (name: string, approval: Approval = {}): Stage => ({ ...aGate(approval), name });
const together = (...stages: Stage[]): Stage => ({
  kind: 'parallel',
  name: 'all',
  branches: stages.map((each) => [each]),
});
const start = (stages: Stage[], early?: [string, unknown]) =>
  PlainRun.start(mandate.client, aRunRequest(stages, { items: ['one'] }), early);
const ownWorkflow = ({ workflowId = '' }: OpenRequest) => new PlainRun(mandate.client.workflow.getHandle(workflowId));

async function listRefused({ id }: PlainRun): Promise<unknown[]> {
  const entries = await mandate.store.ledger.listEntries({ run: id });
  return entries.filter(({ type }) => type === 'approval.refused').map(({ body }) => body);
}

interface Receivers {
  readonly run: PlainRun;
  readonly request: PlainRun;
  readonly requestId: string;
}

interface OutageCase {
  readonly stages: (timeoutSeconds: number) => Stage[];
  readonly gates?: number;
  readonly inTime?: (receivers: Receivers) => Promise<unknown>;
  readonly late?: (receivers: Receivers) => Promise<unknown>;
  readonly end: string;
}

const oneGate = (onTimeout: 'approve' | 'reject') => (timeoutSeconds: number) => [
  gate('ask', { ...BOTH, timeoutSeconds, onTimeout }),
];
const twoGates = (timeoutSeconds: number): Stage[] => [
  together(gate('ask'), gate('other', { timeoutSeconds, onTimeout: 'approve' })),
];
const STALE = { ...ANA, digest: `sha256:${'0'.repeat(64)}` };

async function rejectThenApprove(first: PlainRun, second: PlainRun): Promise<void> {
  await first.signal('reject', ANA);
  // Times of arrival are compared in milliseconds.
  await sleep(5);
  await second.signal('approve', { by: 'ben' });
}

/** Signals that are sent while no worker runs, before and after the deadline. */
const OUTAGE: readonly OutageCase[] = [
  { stages: oneGate('approve'), inTime: ({ run }) => run.signal('reject', ANA), end: 'rejected' },
  { stages: oneGate('reject'), inTime: ({ run }) => run.signal('approve', ANA), end: 'approved' },
  { stages: oneGate('reject'), late: ({ run }) => run.signal('approve', ANA), end: 'expired' },
  { stages: oneGate('reject'), inTime: ({ run, request }) => rejectThenApprove(run, request), end: 'rejected' },
  { stages: oneGate('reject'), inTime: ({ run, request }) => rejectThenApprove(request, run), end: 'rejected' },
  {
    stages: oneGate('approve'),
    // One call of the activity cannot take all of these.
    async inTime({ request }) {
      for (const by of ['x', 'y', 'z']) await request.signal('approve', { by, long: 'x'.repeat(100_000) });
      await request.signal('reject', ANA);
    },
    late: ({ run }) => run.signal('approve', { by: 'ben' }),
    end: 'rejected',
  },
  {
    stages: twoGates,
    gates: 2,
    inTime: ({ request }) => request.signal('reject', STALE),
    end: 'cancelled expired',
  },
  {
    stages: twoGates,
    gates: 2,
    inTime: ({ run, requestId }) => run.signal('reject', { ...STALE, requestId }),
    end: 'cancelled expired',
  },
];

describe('in a trusted namespace', () => {
  beforeAll(async () => {
    mandate = await startMandate();
  });
  afterAll(() => mandate.stop());

  describe.concurrent('a decision', () => {
    it.each([
      ['approve', 'run', ANA, 'completed'],
      ['APPROVE', 'run', 'ana', 'completed'],
      ['APPROVE', 'request', ANA, 'completed'],
      ['reject', 'run', ANA, 'rejected'],
      ['REJECT', 'run', { ...ANA, reason: ' ' }, 'rejected'],
      ['reject', 'request', 'ana', 'rejected'],
      ['REJECT', 'request', ANA, 'rejected'],
    ])('counts as the signal %s to the %s, with %j', async (name, receiver, payload, status) => {
      const run = await start([gate('ask', { onTimeout: 'approve' })]);
      const request = await run.waitForRequest();

      await (receiver === 'run' ? run : ownWorkflow(request)).signal(name, payload);

      const decisions = [{ by: 'ana', verdict: name.toLowerCase() }];
      expect(await run.result()).toMatchObject({ status, approvals: [{ decisions }] });
      expect(await run.listOpen()).toEqual([]);
    });

    it("releases an agent's action, whose digest the query and the memo show after an edit too", async () => {
      const approval = { ...BOTH, rule: { quorum: 2 }, editable: ['note'] };
      const run = await start([anAgentStage([aProposal(), DONE], { actions: [{ kind: 'ledger_done', approval }] })]);
      const request = await run.waitForRequest('work');
      const { requestId, digest } = request;
      expect(await ownWorkflow(request).listOpen()).toEqual([request]);
      expect((await run.handle.describe()).memo?.['waitsFor']).toContain(`request ${requestId}, digest ${digest}`);

      await run.signal('approve', { ...ANA, edits: { note: 'checked' } });
      const edited = await until('the edit', async () => (await run.listOpen()).find((each) => each.digest !== digest));
      await run.signal('approve', { by: 'ben', digest });
      await run.waitForDetails(`approve from ben for request ${requestId} (DigestMismatch)`);
      await run.signal('approve', { by: 'ben', digest: edited.digest });

      expect(await run.result()).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
    });

    it('that comes early, twice or late releases no other gate', async () => {
      const run = await start([gate('ask'), gate('next')], ['approve', ANA]);
      const first = await run.waitForRequest();
      await run.waitForDetails('before the run had opened a request');
      expect(await run.listOpen()).toEqual([first]);

      await Promise.all([run.signal('approve', ANA), run.signal('approve', ANA)]);
      const next = await run.waitForRequest('next');
      await run.signal('approve', { ...ANA, requestId: first.requestId });
      await run.signal('approve', { by: 'ben', requestId: first.requestId });
      await run.waitForDetails('(AlreadyDecided)');
      await run.signal('approve', ANA);
      await run.waitForDetails('the run has opened 2 so far');
      expect(await run.listOpen()).toEqual([next]);
      await run.signal('reject', ANA);

      const approvals = [{ status: 'approved', decisions: [ANA] }, { status: 'rejected' }];
      expect(await run.result()).toMatchObject({ status: 'rejected', approvals });
      const late = { by: 'ben', verdict: 'approve', outcome: 'AlreadyDecided', requestId: first.requestId };
      expect(await listRefused(run)).toContainEqual(expect.objectContaining(late));
    });

    it('must name one of two open gates, and only one of its own run', async () => {
      const [run, other] = await Promise.all([start([together(gate('left'), gate('right'))]), start([gate('ask')])]);
      const [left, right] = await Promise.all([run.waitForRequest('left'), run.waitForRequest('right')]);
      const foreign = await other.waitForRequest();

      await run.signal('approve', ANA);
      await run.signal('reject', ANA);
      await run.signal('approve', { ...ANA, requestId: foreign.requestId });
      await ownWorkflow(left).signal('approve', { ...ANA, requestId: right.requestId });
      await run.signal('approve', { ...ANA, requestId: right.requestId });
      await until('four refusals', async () => (await listRefused(run)).length === 4);
      await until('the right gate to close', async () => (await run.listOpen()).length === 1);

      expect(await run.listOpen()).toEqual([left]);
      expect(await other.listOpen()).toEqual([foreign]);
      await Promise.all([run, other].map((each) => each.signal('cancel', ANA)));
    });

    it('without a request id is refused if a reset repeats it', async () => {
      const run = await start([gate('ask', { rule: { quorum: 2 }, ...BOTH })]);
      const request = await run.waitForRequest();
      await run.signal('approve', { by: 'mal' });
      await run.waitForDetails('(NotAnApprover)');
      const [point = 0] = await resetPoints(run.handle);

      const again = await reset(mandate, run.handle, (await run.handle.describe()).runId, point);

      await run.waitForDetails('was resent when the run was reset');
      await run.signal('approve', ANA);
      await run.signal('approve', { by: 'ben' });
      expect(await again.result()).toMatchObject({
        status: 'completed',
        approvals: [{ requestId: request.requestId }],
      });
    });
  });

  describe.concurrent('a refused signal', () => {
    it('is in the ledger and in the details with its cause, as text', async () => {
      const run = await start([gate('ask')]);
      const request = await run.waitForRequest();

      await run.signal('approve', { by: '[mal](https://example.org)' });
      await run.signal('approved', ANA);
      await run.signal('approve');
      await run.signal('pause', { who: 'ana' });
      await ownWorkflow(request).signal('Approve', ANA);
      await run.signal('__temporal_reserved');

      for (const cause of ['"approved" is unknown', 'signal has no input', 'pause (Invalid)', '"Approve" is unknown'])
        await run.waitForDetails(cause);
      expect(await run.waitForDetails('(NotAnApprover)')).toContain('from \\[mal](https');
      expect(await ownWorkflow(request).waitForDetails('(NotAnApprover)')).toContain(request.text);
      expect(await listRefused(run)).toHaveLength(4);
      await run.signal('approve', ANA);
      expect((await run.result()).status).toBe('completed');
    });

    it('is shown only among the latest ten, and recorded up to 200', async () => {
      const run = await start([gate('ask')]);
      await run.waitForRequest();

      await Promise.all(
        Array.from({ length: 210 }, (_, index) => run.signal('approve', { ...ANA, requestId: `${index}` })),
      );
      await run.signal('approve', { ...ANA, requestId: 'last' });

      expect((await run.waitForDetails('"last"')).match(/^- /gm)).toHaveLength(10);
      expect(await listRefused(run)).toHaveLength(200);
      await run.signal('cancel', ANA);
    });
  });

  describe.concurrent('a rejection that does not count', () => {
    it.each([
      ['comes early', 'reject', ANA, 'from ana'],
      ['names an unknown request', 'reject', { ...ANA, requestId: 'typo' }, 'from ana'],
      ['has an unknown field', 'REJECT', { ...ANA, comment: 'no' }, 'from ana'],
      ['has a misspelt name', 'Rejected', 'ana', 'from ana'],
      ['names no approver', 'reject', {}, 'without an author'],
    ])('keeps a later timeout from approving, if it %s', async (_title, name, payload, author) => {
      const run = await start([gate('ask', SOON_APPROVED)], [name, payload]);

      const error = expect.stringContaining(`a signal ${author} was refused`);
      expect(await run.result()).toMatchObject({ status: 'rejected', stages: [{ error }] });
    });

    it('keeps a later timeout from approving, if her first rejection has ended the only request', async () => {
      const actions = [{ kind: 'ledger_done' as const, approval: BOTH }];
      const next = aCondition('stages.work.actions.size() > 0', [gate('next', SOON_APPROVED)]);
      const run = await start([anAgentStage([aProposal(), 'answer', DONE], { actions }), next]);
      await run.waitForRequest('work');
      await run.signal('pause', ANA);

      await run.signal('reject', ANA);
      await until('the rejection', async () => (await run.listOpen()).length === 0);
      await run.signal('reject', ANA);
      await run.signal('resume', ANA);

      expect((await run.result()).approvals).toMatchObject([{ status: 'rejected' }, { default: 'reject' }]);
    });

    it("leaves the timeouts of other approvers' requests alone", async () => {
      const run = await start([gate('ask', SOON_APPROVED)], ['reject', { by: 'ben' }]);

      expect(await run.result()).toMatchObject({ status: 'completed', approvals: [{ default: 'approve' }] });
    });

    it.each([
      ['the run', () => ANA],
      ['one of them', () => STALE],
    ])('changes the timeouts of her open requests at once, if she sent it to %s', async (receiver, payload) => {
      const hers = { onTimeout: 'approve' } as const;
      const his = { ...hers, approvers: [{ id: 'ben' }] };
      const run = await start([together(gate('left', hers), gate('right', hers), gate('his', his))]);
      const [left] = await Promise.all([
        run.waitForRequest('left'),
        run.waitForRequest('right'),
        run.waitForRequest('his'),
      ]);

      await (receiver === 'the run' ? run : ownWorkflow(left)).signal('reject', payload());

      const listExpiring = async () => (await run.listOpen()).filter(({ text }) => text.includes('expires'));
      await until('two changes', async () => (await listExpiring()).length >= 2);
      const inbox = await createMandate(mandate.client).inbox({ run: run.id });
      const outcomes = Object.fromEntries(inbox.map(({ stage, onTimeout }) => [stage, onTimeout]));
      expect(outcomes).toEqual({ left: 'reject', right: 'reject', his: 'approve' });
      await run.signal('cancel', ANA);
    });
  });

  it('ends a request that a restored database has set back, although the run passes it an approval', async () => {
    const run = await start([gate('ask')]);
    const request = await run.waitForRequest();
    await run.signal('approve', { by: 'mal' });
    await ownWorkflow(request).waitForDetails('(NotAnApprover)');

    const database = await openDatabase({ file: join(mandate.folder, 'mandate.db') });
    await database.write((tx) =>
      tx.updateTable('requests').set({ version: 1 }).where('id', '=', request.requestId).execute(),
    );
    await database.close();
    await run.signal('approve', ANA);

    expect((await run.result()).status).toBe('cancelled');
  });

  it('counts decisions by their arrival, although no worker ran until after the deadline', async () => {
    await withEnoughTime(async (seconds) => {
      const timeoutSeconds = 3 * seconds;
      const deadlineMs = Date.now() + timeoutSeconds * 1_000;
      const runs = await Promise.all(OUTAGE.map(({ stages }) => start(stages(timeoutSeconds))));
      const receivers = await Promise.all(
        runs.map(async (run, index) => {
          const requests = await until('its requests', async () => {
            const states = await mandate.store.requests.listStates({ run: run.id, limit: 2 });
            return states.length >= (OUTAGE[index]?.gates ?? 1) && states;
          });
          const { requestId = '', workflowId = '' } =
            requests.find(({ question }) => question?.subject.stage === 'ask') ?? {};
          return { run, requestId, request: new PlainRun(mandate.client.workflow.getHandle(workflowId)) };
        }),
      );
      const latestDeadlineMs = Date.now() + timeoutSeconds * 1_000;
      await mandate.rest();
      const sendAll = (when: 'inTime' | 'late') =>
        Promise.allSettled(receivers.map(async (each, index) => OUTAGE[index]?.[when]?.(each)));
      await sendAll('inTime');
      const isInTime = Date.now() < deadlineMs;
      await sleep(Math.max(latestDeadlineMs + 100 - Date.now(), 0));
      await sendAll('late');
      await mandate.work();
      const reports = await Promise.all(runs.map((run) => run.result()));
      if (!isInTime) return false;

      const ends = reports.map(({ approvals }) => approvals.map(requestStatusText).sort().join(' '));
      expect(ends).toEqual(OUTAGE.map(({ end }) => end));
      return true;
    });
  });
});

describe('where decisions need a proof', () => {
  let token: string;
  beforeAll(async () => {
    mandate = await startMandate({ env: { MANDATE_TRUST_NAMESPACE: 'no' } });
    token = await tokenFor(mandate.store, 'ana');
  });
  afterAll(() => mandate.stop());

  function sign(
    { requestId, digest }: Required<OpenRequest>,
    decision: { verdict: 'approve' | 'reject'; reason?: string },
  ) {
    const { verdict: _verdict, ...payload } = proveDecision(token, requestId, { ...decision, digest });
    return payload;
  }

  it.concurrent('a name decides nothing, and a proof finds its request among two', async () => {
    const run = await start([together(gate('left'), gate('right'))]);
    const [left, right] = await Promise.all([run.waitForRequest('left'), run.waitForRequest('right')]);
    const signed = sign(right, { verdict: 'approve' });

    await run.signal('approve', { ...ANA, requestId: left.requestId });
    await run.waitForDetails('signed, so Mandate');
    await run.signal('approve', { ...signed, requestId: left.requestId });
    await run.waitForDetails('The proof does not match');
    await run.signal('approve', signed);
    await until('the right gate to close', async () => (await run.listOpen()).length === 1);
    await run.signal('approve', signed);
    await run.signal('reject', sign(left, { verdict: 'reject', reason: 'no' }));

    const { approvals } = await run.result();
    const statuses = Object.fromEntries(approvals.map(({ requestId, status }) => [requestId, status]));
    expect(statuses).toEqual({ [left.requestId]: 'rejected', [right.requestId]: 'approved' });
  });

  it.concurrent.each([ANA, {}])(
    'the rejection %j has no proof, and keeps no timeout from approving',
    async (payload) => {
      const run = await start([gate('ask', SOON_APPROVED)], ['reject', payload]);

      expect((await run.result()).status).toBe('completed');
      expect(await listRefused(run)).toHaveLength(1);
    },
  );

  it.concurrent('a signed rejection with an unknown field keeps a later timeout from approving', async () => {
    const run = await start([gate('ask'), gate('next', SOON_APPROVED)]);
    const request = await run.waitForRequest();

    await run.signal('reject', { ...sign(request, { verdict: 'reject', reason: 'no' }), verdict: 'reject' });
    await run.signal('approve', sign(request, { verdict: 'approve' }));

    expect(await run.result()).toMatchObject({ status: 'rejected', approvals: [{}, { default: 'reject' }] });
  });

  it.concurrent('an unsigned run says at once that its irreversible actions will be refused, and goes on', async () => {
    const actions = [{ kind: 'webhook' as const, approval: BOTH }];
    const input = aRunRequest([aGate(), anAgentStage([DONE], { actions })]);
    const unsigned = await PlainRun.start(mandate.client, input);
    const args = [signRequest(await tokenFor(mandate.store, 'gus'), 'signed', input)];
    const signed = new PlainRun(
      await mandate.client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId: 'signed', args }),
    );
    const readWarnings = async (run: PlainRun) => {
      const request = await run.waitForRequest();
      const item = await mandate.store.requests.get(request.requestId);
      const details = await run.waitForDetails(request.text);
      const { memo } = await run.handle.describe();
      await run.signal('approve', sign(request, { verdict: 'approve' }));
      const texts = [memo?.['warning'], details, item?.state.question?.subject.context['found']];
      return [
        ...texts.map((text) => /\(webhook\).*mandate prove start/.test(String(text))),
        (await run.result()).status,
      ];
    };

    expect(await readWarnings(unsigned)).toEqual([true, true, true, 'completed']);
    expect(await readWarnings(signed)).toEqual([false, false, false, 'completed']);
  });
});
