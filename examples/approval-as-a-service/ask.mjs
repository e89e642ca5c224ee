import { Client, Connection } from '@temporalio/client';
import { loadClientConnectConfig } from '@temporalio/envconfig';
import { createDataConverter, createMandate } from 'mandate';

const [order = 'order-7', amount = '120'] = process.argv.slice(2);
const { connectionOptions, namespace } = loadClientConnectConfig();
const dataConverter = createDataConverter(process.env.MANDATE_PAYLOAD_KEYS);
const connection = await Connection.connect(connectionOptions);
const client = new Client({ connection, namespace, dataConverter });
const mandate = createMandate(client, { token: process.env.MANDATE_TOKEN });

const asked = await mandate.ask({
  title: `Refund ${order}: ${amount} EUR`,
  action: { kind: 'refund', target: { order }, payload: { amount: Number(amount), currency: 'EUR' } },
  requester: 'shop',
  approvers: [{ id: 'ana' }, { id: 'ben' }],
});
const { status, decisions } = await asked.result();
console.log(JSON.stringify({ requestId: asked.requestId, status, decisions }));
await connection.close();
