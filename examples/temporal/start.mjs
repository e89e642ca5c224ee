import { Client, Connection } from '@temporalio/client';
import { loadClientConnectConfig } from '@temporalio/envconfig';

const [order = 'A-1', amount = '40'] = process.argv.slice(2);
const { connectionOptions, namespace } = loadClientConnectConfig();
const connection = await Connection.connect(connectionOptions);
const client = new Client({ connection, namespace });

const workflow = await client.workflow.start('returnOrder', {
  taskQueue: 'returns',
  workflowId: `return-${order}`,
  args: [order, Number(amount)],
});
const hint = setTimeout(() => console.log('The workflow waits. In another terminal, run: mandate inbox'), 3_000);
console.log(await workflow.result());
clearTimeout(hint);
await connection.close();
