import { userInfo } from 'node:os';
import { Client, Connection } from '@temporalio/client';
import { loadPipeline, type RunReport } from 'mandate';

const client = new Client({ connection: await Connection.connect({ address: process.env.TEMPORAL_ADDRESS }) });
const pipeline = await loadPipeline('pipeline.yaml').catch((error: Error) => {
  console.error(error.message);
  process.exit(1);
});

const report: RunReport = await client.workflow.execute('governedRun', {
  taskQueue: 'mandate',
  workflowId: `incident-${Date.now()}`,
  args: [{ pipeline, inputs: { alert: 'Checkout is slow.' }, requester: userInfo().username }],
});
console.log(`Run ${report.runId}: ${report.status}`);
