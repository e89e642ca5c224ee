// Starts a governed run, and approves its request. It imports nothing of Mandate.
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, Connection } from '@temporalio/client';
import { loadClientConnectConfig } from '@temporalio/envconfig';

const { connectionOptions, namespace } = loadClientConnectConfig();
const connection = await Connection.connect(connectionOptions);
const client = new Client({ connection, namespace });
const input = JSON.parse(await readFile('input.json', 'utf8'));

const run = await client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId: 'order-17', args: [input] });

async function waitForRequest() {
  while ((await run.query('openRequests')).length === 0) await sleep(500);
  console.log('The run is waiting for Lea.');
}
// If Mandate refuses the run, no request comes, and the result throws the reason.
await Promise.race([waitForRequest(), run.result()]);

await run.signal('approve', { by: 'lea' });
const report = await run.result();
console.log(`The run has ${report.status}.`);

await connection.close();
