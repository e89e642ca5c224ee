import { userInfo } from 'node:os';
import { Client, Connection } from '@temporalio/client';
import { loadClientConnectConfig } from '@temporalio/envconfig';

// Unless the rules name approvers, you are the approver, under your login name.
const [workflowId, by = userInfo().username] = process.argv.slice(2);
const { connectionOptions, namespace } = loadClientConnectConfig();
const connection = await Connection.connect(connectionOptions);

await new Client({ connection, namespace }).workflow.getHandle(workflowId).signal('approve', { by });
console.log(`Sent the approval from ${by}.`);
await connection.close();
