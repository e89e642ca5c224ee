import { Client, Connection } from '@temporalio/client';
import { loadClientConnectConfig } from '@temporalio/envconfig';
import { createDataConverter } from 'mandate';

const [order = 'order-7', amount = '120', timeoutSeconds = '86400'] = process.argv.slice(2);
const { connectionOptions, namespace } = loadClientConnectConfig();
const dataConverter = createDataConverter(process.env.MANDATE_PAYLOAD_KEYS);
const connection = await Connection.connect(connectionOptions);
const client = new Client({ connection, namespace, dataConverter });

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
