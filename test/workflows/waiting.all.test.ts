import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { WorkflowNotFoundError, type WorkflowHandle } from '@temporalio/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createMandate, type Mandate as Client } from '../../src/client.ts';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { ensureTemporal } from '../../src/dev/temporal-binary.ts';
import { startEndingOrphanedWork } from '../../src/worker/orphan-sweep.ts';
import { openRequestsQuery, signals, type OpenRequest } from '../../src/workflows/messages.ts';
import { waitingSignal } from '../../src/workflows/shared/internal-messages.ts';
import { aRequest, ask } from '../support/ask.ts';
import { castVote } from '../support/cast-vote.ts';
import { withLostRemovals } from '../support/lost-removals.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../support/pipelines.ts';
import { until } from '../support/until.ts';

let mandate: Mandate;
let client: Client;
let temporal: string;
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
  const onProgress = (): void => undefined;
  temporal = (await ensureTemporal({ env: process.env, cacheFolder: getCacheFolder(process.env), onProgress })).path;
  const changer = { by: 'root', time: '2026-03-01T09:00:00.000Z' };
  await mandate.store.principals.add({ id: 'zoe', kind: 'person', groups: ['owners'], email: null }, changer);
});
afterAll(() => mandate.stop());

async function runTemporal(...args: readonly string[]): Promise<string> {
  const where = ['--address', mandate.address, '--namespace', mandate.namespace];
  return (await promisify(execFile)(temporal, ['workflow', ...args, ...where])).stdout;
}

/** Waits until `temporal workflow describe` shows this. */
const describes = (workflowId: string, text: RegExp): Promise<unknown> =>
  until(`${workflowId} to say ${text}`, async () => text.test(await runTemporal('describe', '-w', workflowId)));

async function idsFoundBy(query: string): Promise<string[]> {
  const found: string[] = [];
  for await (const { workflowId } of mandate.client.workflow.list({ query })) found.push(workflowId);
  return found;
}

const DEADLINE = String.raw`deadline \d{4}-\S+Z, then the request expires`;

describe("Temporal's own interface", () => {
  it('keeps no decision unanswered that comes while a run is told of the end', async () => {
    const errors: unknown[] = [];
    for (let round = 0; round < 3; round += 1) {
      const { workflowId } = await client.ask(aRequest({ run: 'a-run' }));
      const request = mandate.client.workflow.getHandle(workflowId);
      const ended = new AbortController();
      const keepDeciding = async (by: string): Promise<void> => {
        while (!ended.signal.aborted) {
          const decision = { by, verdict: 'approve', decisionId: randomUUID() };
          await request.executeUpdate('decide', { args: [decision] }).catch((error: unknown) => {
            ended.abort();
            if (!(error instanceof WorkflowNotFoundError)) errors.push(error);
          });
        }
      };
      await Promise.all(['ana', 'ben', 'ana', 'ben'].map((by, index) => sleep(index * 7).then(() => keepDeciding(by))));
    }

    expect(errors).toEqual([]);
  });

  it('says of a request who is missing and until when, also after an edit, a vote and an escalation', async () => {
    const { requestId, workflowId } = await client.ask(
      aRequest({
        rule: { quorum: 2 },
        editable: ['text'],
        escalation: [{ afterSeconds: 8, to: [{ group: 'owners' }] }],
      }),
    );
    await describes(workflowId, new RegExp(`Send a note: needs 2 more from ana, ben; ${DEADLINE}`));
    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });
    await describes(workflowId, /needs 1 more from ben; /);
    expect(await runTemporal('metadata', '-w', workflowId)).toMatch(/needs 1 more from ben; /);

    await castVote(client, requestId, { by: 'ben', verdict: 'approve', edits: { text: 'Ship it on Tuesday.' } });
    await describes(workflowId, /needs 1 more from ana; /);
    await describes(workflowId, /needs 1 more from ana, zoe; /);
    await until('zoe to find it', async () => (await idsFoundBy("MandateApprovers='zoe'")).includes(workflowId));
  });

  it('shows on a run what it waits for, and removes it after the decision', async () => {
    const actions = [{ kind: 'ledger_done' as const, approval: { approvers: [{ id: 'ana' }] } }];
    const stages = [aGate({ title: 'May it begin?' }), anAgentStage([aProposal(), DONE], { actions })];
    const { runId, workflowId } = await client.start(aRunRequest(stages, { items: ['one'] }));
    const requestOf = (): Promise<string> =>
      until('a request', async () => (await client.inbox({ run: runId }))[0]?.requestId);

    await describes(workflowId, new RegExp(`May it begin\\?: needs 1 more from ana; ${DEADLINE}`));
    await castVote(client, await requestOf(), { by: 'ana', verdict: 'approve' });
    await describes(workflowId, /one.*: needs 1 more from ana; /);
    const requestId = await requestOf();
    await until('ana to find it', async () =>
      (await idsFoundBy(`MandateApprovers='ana' and MandateRun='${runId}'`)).includes(`action/${requestId}`),
    );
    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

    expect((await client.result(runId)).status).toBe('completed');
    expect(await runTemporal('describe', '-w', workflowId)).not.toContain('needs 1 more');
  });

  it('finds also what other programs have started without a word about it', async () => {
    const { workflowId } = await ask(mandate.client, { approvers: [{ id: 'mia' }] });

    const found = await until('mia to find it', async () => {
      const ids = await idsFoundBy("MandateApprovers='mia'");
      return ids.length > 0 && ids;
    });
    expect(found).toEqual([workflowId]);
  });
});

/** Starts a run whose agent keeps it open after its request is decided. */
async function startAskingRun(): Promise<{ run: WorkflowHandle; request: OpenRequest }> {
  const actions = [{ kind: 'ledger_done', approval: { approvers: [{ id: 'ana' }] } }];
  const stages = [anAgentStage([aProposal(), 'answer', 'wait'], { actions })];
  const { workflowId } = await client.start(aRunRequest(stages, { items: ['one'] }));
  const run = mandate.client.workflow.getHandle(workflowId);
  return { run, request: await until('a request', async () => (await run.query(openRequestsQuery))[0]) };
}

async function isRemoved(run: WorkflowHandle, { requestId }: OpenRequest): Promise<boolean> {
  return (await run.query(openRequestsQuery)).every((open) => open.requestId !== requestId);
}

describe('a run stops listing a request', () => {
  it.each(['approve', 'reject'] as const)('after %s, even if signals are lost or late', async (verdict) => {
    const { run, request } = await startAskingRun();
    const { requestId, text } = request;
    const version = (await mandate.store.requests.get(requestId))?.version;
    await withLostRemovals(async () => {
      await run.signal(signals[verdict], { by: 'ana', requestId, reason: 'I checked' });
      await until('the removal', () => isRemoved(run, request));
    });
    await run.signal(waitingSignal, { requestId, text, version });

    expect(await isRemoved(run, request)).toBe(true);
  });

  it('whose workflow was terminated', async () => {
    const { run, request } = await startAskingRun();
    const workflows = mandate.client.workflow;
    await workflows.getHandle(request.workflowId ?? '').terminate();
    const sweep = startEndingOrphanedWork({
      workflows,
      store: mandate.store,
      everyMs: 200,
      onTrouble: () => undefined,
    });
    onTestFinished(() => sweep.stop());

    expect(await until('the removal', () => isRemoved(run, request))).toBe(true);
  });
});
