import { Client, Connection } from '@temporalio/client';

const [order = 'A-1', amount = '40'] = process.argv.slice(2);
const connection = await Connection.connect({ address: process.env.TEMPORAL_ADDRESS });
const options = { taskQueue: 'returns', workflowId: `return-${order}`, args: [order, Number(amount)] };
console.log(await new Client({ connection }).workflow.execute('returnOrder', options));
await connection.close();
