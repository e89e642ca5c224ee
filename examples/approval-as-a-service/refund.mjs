import { Client, Connection } from '@temporalio/client';
import { loadClientConnectConfig } from '@temporalio/envconfig';

const [order = 'order-7', amount = '120', timeoutSeconds = '86400'] = process.argv.slice(2);
const { connectionOptions, namespace } = loadClientConnectConfig();
const connection = await Connection.connect(connectionOptions);
const client = new Client({ connection, namespace });

const outcome = await client.workflow.execute('refund', {
  taskQueue: 'refunds',
  workflowId: `refund/${order}`,
  args: [
    {
      order,
      amount: Number(amount),
      requester: 'shop',
      approvers: ['ana', 'ben'],
      timeoutSeconds: Number(timeoutSeconds),
    },
  ],
});
console.log(JSON.stringify(outcome));
await connection.close();
