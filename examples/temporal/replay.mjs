import { fileURLToPath } from 'node:url';
import { Client, Connection } from '@temporalio/client';
import { Worker } from '@temporalio/worker';
import { MandatePlugin } from 'mandate-tools/temporal';

const [order = 'A-1'] = process.argv.slice(2);
const connection = await Connection.connect({ address: process.env.TEMPORAL_ADDRESS });
const history = await new Client({ connection }).workflow.getHandle(`return-${order}`).fetchHistory();
const workflowsPath = fileURLToPath(new URL('workflows.mjs', import.meta.url));
// A replay runs no activities and does not ask Mandate, but a history in which one has waited needs the plugin.
await Worker.runReplayHistory({ workflowsPath, plugins: [new MandatePlugin({ activities: [] })] }, history);
console.log('The history replays.');
await connection.close();
