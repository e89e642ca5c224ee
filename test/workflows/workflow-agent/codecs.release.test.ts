import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { DataConverter } from '@temporalio/common';
import { NativeConnection, Worker } from '@temporalio/worker';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createDataConverter } from '../../../src/client.ts';
import { replayHistories, startTestMandate, type TestMandate } from '../../../src/testing.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { AGENTS_PATH as workflowsPath } from '../../support/recorded/workflow-agents.ts';
import { ANA } from './world.ts';

const payloadKeys = `one:${randomBytes(32).toString('hex')}`;

// It has its own server, because other files' workers wouldn't start in a namespace with encrypted workflows.
let mandate: TestMandate;
let connection: NativeConnection;
beforeAll(async () => {
  mandate = await startTestMandate({
    env: { MANDATE_PAYLOAD_KEYS: payloadKeys },
    config: { workflows: [{ name: 'closeItem', taskQueue: 'ops' }] },
    people: ['ana'],
    timeoutSeconds: 120,
  });
  connection = await NativeConnection.connect({ address: mandate.address });
});
afterAll(async () => {
  await connection.close();
  await mandate.close();
});

async function start(dataConverter: DataConverter, timeoutSeconds: number) {
  const worker = await Worker.create({ connection, taskQueue: 'ops', workflowsPath, dataConverter });
  const stage = anAgentStage([], {
    agent: { id: 'closer', workflow: 'closeItem', objective: 'Close the item.', timeoutSeconds },
    actions: [{ kind: 'ledger_done', approval: ANA }],
  });
  return { worker, run: await mandate.start({ pipeline: aRunRequest([stage], { items: ['planned'] }).pipeline }) };
}

it("encrypts the turn and its events if the user's worker has Mandate's codec", async () => {
  const { worker, run } = await start(createDataConverter(payloadKeys), 120);
  const report = await worker.runUntil(async () => {
    await (await run.waitForRequest()).approve('ana');
    return run.result();
  });

  expect(report).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
  const files = await run.saveHistories(path.join(mandate.dataFolder, 'histories'));
  const saved = (await Promise.all(files.map((file) => readFile(file, 'utf8')))).join('');
  const payloads = Array.from(saved.matchAll(/"data":"([^"]+)"/g), ([, data = '']) => atob(data));
  expect(payloads).not.toEqual([]);
  expect(payloads.filter((text) => /Close the item|planned/.test(text))).toEqual([]);
  expect(await replayHistories(files, { payloadKeys, workflowsPath })).toHaveLength(5);
});

it("names the command for the keys in the timeout if the user's worker has no codec", async () => {
  const { worker, run } = await start({}, 15);

  expect(await worker.runUntil(run.result())).toMatchObject({
    status: 'failed',
    stages: [{ error: expect.stringMatching(/within 15 seconds.*mandate payload-keys/s) }],
    effects: [],
  });
});

it("points to the keys in the timeout if the user's worker has another one", async () => {
  const { worker, run } = await start(createDataConverter(`two:${randomBytes(32).toString('hex')}`), 15);

  expect((await worker.runUntil(run.result())).stages[0]?.error).toContain('mandate payload-keys');
});
