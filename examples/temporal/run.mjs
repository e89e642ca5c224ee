import { userInfo } from 'node:os';
import { Client, Connection } from '@temporalio/client';

const connection = await Connection.connect({ address: process.env.TEMPORAL_ADDRESS });
const client = new Client({ connection });

const approval = { title: 'Close the books?', approvers: [{ id: userInfo().username }] };
const pipeline = { name: 'closing', stages: [{ kind: 'gate', name: 'review', approval }] };
const run = await client.workflow.start('governedRun', {
  taskQueue: 'mandate',
  workflowId: `run/closing-${Date.now()}`,
  args: [{ pipeline, requester: 'shop' }],
});
console.log('The run waits at its gate. In another terminal, run: mandate inbox');
const { status } = await run.result();
console.log(`The run has ${status}.`);
await connection.close();
