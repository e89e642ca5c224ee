import { userInfo } from 'node:os';
import { Client, Connection } from '@temporalio/client';

// Unless the rules name approvers, you are the approver, under your login name.
const [workflowId, by = userInfo().username] = process.argv.slice(2);
const connection = await Connection.connect({ address: process.env.TEMPORAL_ADDRESS });

await new Client({ connection }).workflow.getHandle(workflowId).signal('approve', { by });
console.log(`Sent the approval from ${by}.`);
await connection.close();
