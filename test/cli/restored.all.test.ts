import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { backUp } from '../support/backup.ts';
import { castVote } from '../support/cast-vote.ts';
import { aDispatch, becomes, startDispatch } from '../support/dispatches.ts';
import { hardening } from '../support/hardening.ts';
import { aMandate, grantIn } from '../support/mandates.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { until } from '../support/until.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

let receiver: Receiver;
let configured: Awaited<ReturnType<typeof hardening>>;
let mandate: Mandate;
let cli: Cli;
beforeAll(async () => {
  receiver = await startReceiver();
  configured = await hardening({ hourlyCap: 2 });
  mandate = await startMandate({ env: { ...receiver.env, ...configured.env } });
  cli = await openCli({
    ...configured.env,
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
    MANDATE_DATA: mandate.folder,
    MANDATE_TRUST_NAMESPACE: 'yes',
  });
});
afterAll(async () => {
  await cli.remove();
  await mandate.stop();
  await configured.remove();
  await receiver.close();
});

/** Runs a pipeline whose only stage asks ana, and returns the ids of the run and of its request. */
async function completeRun(): Promise<{ readonly runId: string; readonly requestId: string }> {
  const client = createMandate(mandate.client);
  const { runId } = await client.start(aRunRequest([aGate()]));
  const requestId = await until('the request', async () => (await client.inbox({ run: runId }))[0]?.requestId);
  await castVote(client, requestId, { by: 'ana', verdict: 'approve', reason: 'read it' });
  await client.result(runId);
  return { runId, requestId };
}

describe('mandate restored', () => {
  it('finds nothing in a database that has everything', async () => {
    await completeRun();

    expect(await cli.run(['restored'])).toEqual({
      exitCode: 0,
      stderr: '',
      stdout: 'No results are missing: the database is up to date with Temporal.',
    });
    expect(await mandate.store.globalStops.getGlobalStop()).toBeUndefined();
  });

  it.each(['yesterday', '2020-01-31T02:00:00', '9999-01-31T02:00:00Z'])('refuses --set-back-to %s', async (time) => {
    const { exitCode, stderr } = await cli.run(['restored', '--set-back-to', time]);

    expect({ exitCode, stderr }).toEqual({
      exitCode: 2,
      stderr: expect.stringContaining('a past time with a time zone'),
    });
    expect(await mandate.store.globalStops.getGlobalStop()).toBeUndefined();
  });

  it('lists missing results of a restored database, and stores them with --accept', async () => {
    const scope = { agents: ['packer'], targets: [{ url: `${receiver.url}/**` }] };
    const once = await grantIn(mandate.store, aMandate({ maxUses: 1 }, scope));
    const backup = backUp(join(mandate.folder, 'mandate.db'));
    const { runId, requestId } = await completeRun();
    const request = aDispatch(`${receiver.url}/ok`, { agent: 'packer' });
    const effect = await (await startDispatch(mandate.client, request)).result();
    const lost = [`approval/${requestId}`, `run/${runId}`, `action/${request.draftId}`];
    const query = `WorkflowId IN ("${lost.join('", "')}") AND ExecutionStatus = "Completed"`;
    await until('the list of Temporal', async () => (await mandate.client.workflow.count(query)).count === lost.length);
    backup.restore();

    const listed = await cli.run(['restored']);
    const paused = await cli.run(['paused']);
    const accepted = await cli.json<{ accepted: boolean; workflows: { id: string }[] }>(['restored', '--accept']);
    const stillStopped = await cli.run(['paused']);
    for (let step = 0; step < 3; step += 1) {
      expect(await cli.run(['start-again', '--as', 'ada'])).toMatchObject({ exitCode: 0 });
    }
    const after = await cli.run(['restored']);

    expect(effect).toMatchObject({ status: 'completed', mandate: once.id });
    expect(listed).toMatchObject({ exitCode: 3, stderr: '' });
    expect(listed.stdout.split(/\n+/).map((line) => line.split('  ')[1] ?? line)).toEqual([
      'These results are missing from the database:',
      ...lost,
      expect.stringMatching(/^Access and rule changes made after \d/),
      expect.stringMatching(/^Before you resume/),
      'Recover the missing results with: mandate restored --accept',
    ]);
    for (const { stdout } of [paused, stillStopped]) {
      expect(stdout).toMatch(/^everything +mandate .*the database was restored from an older state/m);
    }
    expect(accepted).toMatchObject({ accepted: true, workflows: lost.map((id) => ({ id })) });
    expect(after).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^No results are missing/) });

    // Runs and requests without an effect ended as Temporal knows.
    expect(await cli.json(['show', runId])).toMatchObject({ status: 'completed' });
    expect(await cli.json(['inbox', requestId])).toMatchObject({ status: 'approved', votes: [{ by: 'ana' }] });
    // The effect is not repeated, and it counts again for the standing approval and the limits.
    expect(await (await startDispatch(mandate.client, request)).result()).toMatchObject({ status: 'completed' });
    expect(receiver.count(request.draftId)).toBe(1);
    expect(await mandate.store.standingApprovals.get(once.id)).toMatchObject({ uses: 1 });
    const { layers } = await cli.json<{ layers: object[] }>(['limits']);
    expect(layers).toContainEqual(expect.objectContaining({ layer: 'hourly_cap', used: 1, of: 2 }));
    const next = await startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`, { agent: 'packer' }));
    expect(await becomes(next, 'pending')).toMatchObject({ kind: 'webhook' });
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });
});
