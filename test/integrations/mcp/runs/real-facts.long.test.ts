import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { runHosted } from '../../../cli/support/hosts.ts';
import { until } from '../../../support/until.ts';
import { ANA, type Run } from '../../../workflows/workflow-agent/world.ts';
import { installRealServers, installSqliteServer } from '../support/real-servers.ts';
import { act, CrmWorld } from './crm-world.ts';

// The second fact and its rule are the manual's example.
const RULES = `version: 2
facts:
  graph: { fetch: memory/open_nodes, with: { names: input.entityNames } }
  held: { fetch: db/read_query, with: { query: "'SELECT name FROM customers WHERE legal_hold'" } }
deny:
  - { tool: memory/delete_entities, when: "context.graph.entities.exists(each, 'legal hold' in each.observations)" }
  - { tool: db/write_query, when: size(context.held) > 0 }
allow: [{ tool: "memory/*|db/*" }]
`;

const world = new CrmWorld();
const home = mkdtempSync(path.join(os.tmpdir(), 'real-facts-'));
const graph = path.join(home, 'memory.jsonl');

beforeAll(async () => {
  const mcp = {
    memory: {
      command: [process.execPath, (await installRealServers()).memory],
      env: { MEMORY_FILE_PATH: graph },
      read: ['open_nodes'],
      actions: ['delete_entities'],
    },
    db: {
      command: [await installSqliteServer(), '--db-path', path.join(home, 'shop.db')],
      read: ['read_query'],
      actions: ['create_table', 'write_query'],
      stateless: true,
    },
  };
  writeFileSync(path.join(home, 'mandate.yaml'), JSON.stringify({ mcp }));
  const env = { PATH: process.env['PATH'], HOME: home, MANDATE_DATA: path.join(home, 'data') };
  const { exitCode, stderr } = await runHosted(['mcp', 'pin'], env, home);
  if (exitCode !== 0) throw new Error(stderr);
  const files = { [PINS_FILE]: readFileSync(path.join(home, PINS_FILE), 'utf8'), 'mandate.rules.yaml': RULES };
  await world.open({ config: { mcp }, files });
  await world.startWorker();
}, 600_000);
afterAll(async () => {
  await world.close();
  rmSync(home, { recursive: true });
});

async function plan(...steps: [kind: string, input: object][]): Promise<Run> {
  const actions = [...new Set(steps.map(([kind]) => kind))].map((kind) => ({ kind, approval: 'rules' as const }));
  const run = await world.start({ stage: { actions, plan: { agent: true, exact: true, approval: ANA } } });
  (await (await run.next()).step(...steps.map((step) => act(...step)))).finish();
  await run.request();
  return run;
}

async function approveUntilDenial(run: Run): Promise<string[]> {
  await run.decide('approve');
  const listCodes = async () => (await world.listActions(run)).map((each) => each.errorCause?.code ?? each.status);
  await until('a denial', async () => (await listCodes()).includes('denied'));
  return listCodes();
}

it('the memory server keeps an entity that was put on hold while the plan waited', async () => {
  const save = (observations: string[]) => {
    const entities = Object.entries({ Wren: [], Kestrel: observations });
    const lines = entities.map(([name, each]) => ({ type: 'entity', name, entityType: 'person', observations: each }));
    writeFileSync(graph, lines.map((line) => JSON.stringify(line)).join('\n'));
  };
  save([]);
  const run = await plan(
    ['memory/delete_entities', { entityNames: ['Wren'] }],
    ['memory/delete_entities', { entityNames: ['Kestrel'] }],
  );
  save(['legal hold']);

  expect(await approveUntilDenial(run)).toEqual(['completed', 'denied']);
  expect(readFileSync(graph, 'utf8').match(/Wren|Kestrel/g)).toEqual(['Kestrel']);
});

it("the SQLite server's rows are matched as text", async () => {
  const setUp = await plan(['db/create_table', { query: 'CREATE TABLE customers (name TEXT, legal_hold INT)' }]);
  await setUp.decide('approve');
  await setUp.action('completed');
  const run = await plan(
    ['db/write_query', { query: "INSERT INTO customers VALUES ('Kestrel', 1)" }],
    ['db/write_query', { query: "DELETE FROM customers WHERE name = 'Kestrel'" }],
  );

  expect(await approveUntilDenial(run)).toEqual(['completed', 'denied']);
});
