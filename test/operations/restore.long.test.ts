import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { expect, it, onTestFinished } from 'vitest';
import { createMandate, type Mandate } from '../../src/client.ts';
import { readConfig } from '../../src/config/config.ts';
import { findDevServer } from '../../src/dev/environment.ts';
import { openCli } from '../cli/support/mandate-cli.ts';
import { aDispatch, startDispatch } from '../support/dispatches.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../support/pipelines.ts';
import { startReceiver } from '../support/receiver.ts';
import { until } from '../support/until.ts';

it('continues after a lost data folder, and repeats no effect that happened after the backup', async () => {
  const receiver = await startReceiver();
  const cli = await openCli(receiver.env);
  const elsewhere = await mkdtemp(join(tmpdir(), 'mandate-backups-'));
  const backup = join(elsewhere, 'backup');
  onTestFinished(
    async () => void (await Promise.all([receiver.close(), cli.remove(), rm(elsewhere, { recursive: true })])),
  );
  const withServer = async (work: (mandate: Mandate, client: Client) => Promise<void>): Promise<void> => {
    const dev = cli.start(['dev']);
    let connection: Connection | undefined;
    try {
      await dev.sees(/Ready\. Stop with Ctrl-C/);
      const { address = '' } = (await findDevServer(readConfig({ MANDATE_DATA: cli.folder }))) ?? {};
      connection = await Connection.connect({ address });
      const client = new Client({ connection });
      await work(createMandate(client), client);
    } finally {
      await connection?.close();
      dev.kill('SIGTERM');
      await dev.ended();
    }
  };
  const approve = async (mandate: Mandate, wanted: (item: { requestId: string; runId?: string }) => boolean) => {
    const { requestId } = await until('the request', async () => (await mandate.inbox()).find(wanted));
    expect(await cli.run(['approve', requestId, '--as', 'ana'])).toMatchObject({ exitCode: 0 });
  };
  const ends = (mandate: Mandate, runId: string) =>
    until(`the end of ${runId}`, async () =>
      (await mandate.runs()).find((run) => run.runId === runId && run.endedAt !== undefined),
    );
  const completes = (mandate: Mandate, id: string) =>
    until('the effect', async () => (await mandate.draft(id)).status === 'completed');
  // The receiver answers look-ups only for the first.
  const [findable, silent] = [aDispatch(`${receiver.url}/kept/200`), aDispatch(`${receiver.url}/ok`)];
  const agent = anAgentStage([aProposal({ action: silent.action }), 'answer', DONE], {
    actions: [{ kind: 'webhook', approval: { approvers: [{ id: 'ana' }] } }],
  });
  const pipeline = join(elsewhere, 'pipeline.json');
  await writeFile(pipeline, JSON.stringify(aRunRequest([aGate(), agent]).pipeline));

  await withServer(async (mandate, client) => {
    for (const id of ['early', 'late'])
      expect(await cli.run(['run', pipeline, '--as', 'gus', '--detach', '--run-id', id])).toMatchObject({
        exitCode: 0,
      });
    for (const each of [findable, silent]) await startDispatch(client, each);
    await until('four requests', async () => (await mandate.inbox()).length === 4);
    expect(await cli.json(['backup', backup])).toMatchObject({ temporal: true, ledger: { intact: true } });
    expect(await cli.run(['restore', backup, '--json'])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('AlreadyRunning'),
    });
    for (const { draftId } of [findable, silent]) {
      await approve(mandate, ({ requestId }) => requestId === draftId);
      await completes(mandate, draftId);
    }
    // The gate, then the action.
    for (let count = 0; count < 2; count += 1) await approve(mandate, ({ runId }) => runId === 'early');
    expect(await ends(mandate, 'early')).toMatchObject({ status: 'completed' });
  });
  await cli.remove();

  expect(await cli.json(['restore', backup])).toMatchObject({ held: { runs: 2, actions: 2 } });
  expect(await cli.json(['ledger', 'verify'])).toMatchObject({ ok: true });
  await withServer(async (mandate) => {
    expect(await cli.run(['approve', silent.draftId, '--as', 'ana'])).toMatchObject({ exitCode: 3 });
    expect(await cli.run(['restored', '--accept'])).toMatchObject({ exitCode: 0 });
    for (let step = 0; step < 3; step += 1)
      expect(await cli.run(['start-again', '--reason', 'restored'])).toMatchObject({ exitCode: 0 });
    expect(await mandate.standstill()).toHaveProperty('gap');
    for (let count = 0; count < 6; count += 1) await approve(mandate, () => true);
    await completes(mandate, findable.draftId);
    const held = await until('three held actions', async () => {
      const unknown = await mandate.unknowns();
      return unknown.length === 3 && unknown.every(({ error }) => error !== undefined) && unknown;
    });
    for (const { draftId, run } of held)
      expect(await cli.run(['reconcile', draftId, run === 'late' ? 'did-not-happen' : 'happened'])).toMatchObject({
        exitCode: 0,
      });

    for (const runId of ['early', 'late']) expect(await ends(mandate, runId)).toMatchObject({ status: 'completed' });
    const deliveries = Object.fromEntries(held.map(({ draftId, run }) => [run, receiver.count(draftId)]));
    // The run `early` had its one delivery under another id.
    expect(deliveries).toEqual({ early: 0, late: 1, [silent.run]: 1 });
    expect(receiver.count(findable.draftId)).toBe(1);
    expect(await cli.json(['ledger', 'verify'])).toMatchObject({ ok: true });
  });
});
