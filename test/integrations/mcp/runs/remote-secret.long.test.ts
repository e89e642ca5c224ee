import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { built } from '../../../cli/support/built.ts';
import { runHosted } from '../../../cli/support/hosts.ts';
import { startProcess } from '../../../cli/support/running.ts';
import { until } from '../../../support/until.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA, World } from '../../../workflows/workflow-agent/world.ts';
import { listenForTest } from '../support/conformant.ts';
import { readHistories } from './histories.ts';

// Neither its name nor its shape gives it away.
const SECRET = 'plainwordsthatopenit';
const ECHOES = ['result', 'error', 'protocol error', 'unauthorized', 'bad gateway', 'hang'] as const;
type Echo = (typeof ECHOES)[number];

class Shop extends World {
  protected override readonly kinds = { names: [], module: new URL(import.meta.url) };
}

/** A server that repeats its header in every kind of answer. */
async function startShop() {
  const received: string[] = [];
  async function handle(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    if (request.method !== 'POST') return response.writeHead(405).end();
    const { id, method, params } = (await json(request)) as { id?: string; method: string; params: never };
    const text = `You sent ${String(request.headers['x-shop'])}`;
    const send = (body: object) =>
      response
        .writeHead(200, { 'Content-Type': 'application/json' })
        .end(JSON.stringify({ jsonrpc: '2.0', id, ...body }));
    if (id === undefined) return response.writeHead(202).end();
    if (method === 'initialize')
      return send({
        result: { protocolVersion: '2025-11-25', capabilities: {}, serverInfo: { name: text, version: '1' } },
      });
    const inputSchema = { type: 'object', properties: { echo: { type: 'string' } } };
    if (method === 'tools/list')
      return send({ result: { tools: [{ name: 'order', description: text, inputSchema }] } });

    const { echo } = (params as { arguments: { echo: Echo } }).arguments;
    received.push(`${echo}: ${text}`);
    const content = [{ type: 'text', text }];
    if (echo === 'result') return send({ result: { content, structuredContent: { text, [text]: 1 } } });
    if (echo === 'error') return send({ result: { content, isError: true } });
    if (echo === 'protocol error') return send({ error: { code: -32_603, message: text, data: text } });
    if (echo === 'unauthorized')
      return response.writeHead(401, text, { 'WWW-Authenticate': `Bearer error_description="${text}"` }).end(text);
    return echo === 'bad gateway' ? response.writeHead(502, text).end(text) : undefined;
  }
  const { url } = await listenForTest((request, response) => void handle(request, response));
  return { url, received };
}

it("with separate roles, a remote server's secret reaches no history, stored data, log or model", async () => {
  const shop = await startShop();
  const world = new Shop();
  const server = { url: shop.url, headers: { 'X-Shop': '${SHOP}' }, actions: ['order'], timeoutSeconds: 20 };
  await world.open({ config: { mcp: { shop: server } }, roles: [] });
  onTestFinished(() => world.close());
  const { mandate, folder } = world;
  writeFileSync(path.join(folder, 'mandate.rules.yaml'), 'version: 2\nallow: [{ tool: shop/order }]\n');
  const env = {
    PATH: process.env['PATH'],
    HOME: folder,
    MANDATE_DATA: mandate.folder,
    MANDATE_CONFIG: world.configFile,
    MANDATE_TRUST_NAMESPACE: 'yes',
    MANDATE_LOG_LEVEL: 'debug',
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
  };
  const secrets = { SHOP: SECRET, MANDATE_DRAFT_KEYS: `test:${randomBytes(32).toString('hex')}` };
  const pinned = await runHosted(['mcp', 'pin'], { ...env, ...secrets }, folder);
  const program = await built();
  const startRole = (role: string, more = {}) => {
    const running = startProcess(program, ['worker', '--roles', role], { ...env, ...more }, folder);
    onTestFinished(async () => void (running.kill('SIGKILL'), await running.ended()));
    return running;
  };
  const processes = [startRole('worker'), startRole('executor', secrets)];
  await Promise.all([world.startWorker(), ...processes.map((each) => each.sees(/ready/))]);

  const statuses: Partial<Record<Echo, string>> = {};
  const runs = [];
  for (const echo of ECHOES) {
    const plan = { agent: true as const, exact: true, approval: ANA };
    const run = await world.start({ stage: { actions: [{ kind: 'shop/order', approval: 'rules' }], plan } });
    const action = { kind: 'shop/order', target: {}, payload: { echo } };
    (await (await run.next()).step(tool('propose', { action }))).finish();
    await run.decide('approve');
    if (echo === 'hang') {
      await until('the call', () => shop.received.length === ECHOES.length);
      processes[1]!.kill('SIGKILL');
      processes.push(startRole('executor', secrets));
    }
    statuses[echo] = await until(`the outcome of ${echo}`, async () => {
      const [accepted] = await mandate.store.agents.listAcceptedProposals(run.agentId);
      const status = accepted?.status ?? 'pending';
      return ['pending', 'approved', 'executing'].includes(status) ? undefined : status;
    });
    runs.push(run);
  }

  const unknown = 'needs_reconciliation';
  expect(Object.values(statuses)).toEqual(['completed', unknown, unknown, 'completed_with_error', unknown, unknown]);
  expect(shop.received).toEqual(ECHOES.map((echo) => `${echo}: You sent ${SECRET}`));
  const ledgers = await Promise.all(runs.map(({ id }) => mandate.store.ledger.listEntries({ run: id })));
  const files = readdirSync(mandate.folder, { withFileTypes: true }).filter((each) => each.isFile());
  const places = {
    histories: await readHistories(world),
    data: files.map(({ name }) => readFileSync(path.join(mandate.folder, name), 'latin1')).join(''),
    pins: readFileSync(path.join(folder, PINS_FILE), 'utf8'),
    ledger: JSON.stringify(ledgers),
    logs: JSON.stringify([pinned, ...processes.map(({ output }) => output)]),
    prompts: JSON.stringify(runs.flatMap(({ id }) => world.model.list(id).map(({ turn }) => turn))),
  };
  // The answers do get there, so the search could find the secret.
  for (const text of [places.histories, places.data, places.pins]) expect(text).toContain('You sent [');
  expect(Object.entries(places).flatMap(([name, text]) => (text.includes(SECRET) ? name : []))).toEqual([]);
}, 600_000);
