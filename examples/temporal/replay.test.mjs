import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Client, Connection } from '@temporalio/client';
import { loadClientConnectConfig } from '@temporalio/envconfig';
import { DefaultLogger, Runtime, Worker } from '@temporalio/worker';
import { MandatePlugin } from 'mandate-tools/temporal';

Runtime.install({ logger: new DefaultLogger('ERROR') });

await test('the histories replay', async (context) => {
  const { connectionOptions, namespace } = loadClientConnectConfig();
  const connection = await Connection.connect(connectionOptions);
  context.after(() => connection.close());
  const histories = new Client({ connection, namespace }).workflow
    .list({ query: "WorkflowType = 'returnOrder'" })
    .intoHistories();
  const workflowsPath = fileURLToPath(new URL('workflows.mjs', import.meta.url));
  // A replay runs no activities and does not ask Mandate, but a history in which one has waited needs the plugin.
  const plugins = [new MandatePlugin({ activities: [] })];

  const replayed = [];
  for await (const { workflowId, error } of Worker.runReplayHistories({ workflowsPath, plugins }, histories)) {
    assert.ifError(error);
    replayed.push(workflowId);
  }
  assert.notEqual(replayed.length, 0);
});
