import { expect, it, onTestFinished } from 'vitest';
import { McpWorld } from './support/mcp-world.ts';
import { installRealServers, installSqliteServer } from './support/real-servers.ts';

/** Wraps a server under a name that says nothing about databases. */
async function connect(shop: object, rules: string) {
  const world = await McpWorld.open();
  onTestFinished(() => world.remove());
  await world.start();
  const project = world.addProject(`extends: built-in\nwait: 1s\n${rules}`);
  project.write('.mcp.json', JSON.stringify({ mcpServers: { shop } }));
  await project.run(['mcp', 'wrap', '--yes']);
  const session = await project.connect(['--for', 'shop', '--client', 'claude']);
  return async (tool: string, query: string): Promise<string> => (await session.call(tool, { query })).text;
}

it("keeps the reference SQLite server's table, although a rule allows its tools", async () => {
  const sqlite = { command: await installSqliteServer(), args: ['--db-path', 'shop.db'] };
  const call = await connect(sqlite, 'allow: [{ tool: shop/* }]');
  await call('write_query', 'CREATE TABLE orders AS SELECT 7 AS id');

  expect(await call('write_query', 'drop table orders')).toContain('drop-data');
  expect(await call('read_query', 'SELECT id FROM orders')).toBe("[{'id': 7}]");
}, 600_000);

it("lets the reference memory server's search run for words that resemble SQL", async () => {
  const memory = { command: process.execPath, args: [(await installRealServers()).memory] };
  const call = await connect(memory, '');

  for (const query of ['drop table saw', 'update my address', 'DROP TABLE orders'])
    expect(JSON.parse(await call('search_nodes', query))).toEqual({ entities: [], relations: [] });
}, 600_000);
