import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { McpWorld, type Project, type Session } from './support/mcp-world.ts';
import { installRealServers, installSqliteServer } from './support/real-servers.ts';

const { filesystem } = await installRealServers();

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open();
  await world.start();
});
afterEach(() => world.removeProjects());
afterAll(() => world.remove());

function connectFiles(project: Project): Promise<Session> {
  return project.connect(['--name', 'files', '--for', `'${process.execPath}' '${filesystem}' '${project.folder}'`]);
}

it("only holds back the identical retry of the filesystem server's failed change", async () => {
  const project = world.addProject('wait: 1s\nallow: [{ tool: files/move_file }]');
  project.write('a.txt', 'A');
  const { call } = await connectFiles(project);
  const inFolder = (name: string): string => join(project.folder, name);
  const move = (name: string) => call('move_file', { source: inFolder(name), destination: inFolder('b.txt') });
  const MISSING = { isError: true, text: expect.stringContaining('ENOENT') };

  for (const _ of [1, 2]) expect(await call('read_text_file', { path: inFolder('typo.txt') })).toEqual(MISSING);
  expect(await move('typo.txt')).toEqual(MISSING);
  expect((await move('typo.txt')).text).toMatch(/^Waiting/);
  await move('a.txt');

  expect(project.read('b.txt')).toBe('A');
  expect(await world.listUnknown()).toEqual([]);
});

it("holds back a retry after the SQLite server's unmarked error, unless the rule says irreversible: false", async () => {
  const rules = '[{ tool: sqlite/write_query }, { tool: sqlite/read_query, irreversible: false }]';
  const project = world.addProject(`wait: 1s\nallow: ${rules}`);
  const server = `'${await installSqliteServer()}' --db-path shop.db`;
  const { call } = await project.connect(['--name', 'sqlite', '--for', server]);
  const write = () => call('write_query', { query: 'INSERT INTO orders VALUES (1)' });
  const MISSING = { isError: false, text: 'Database error: no such table: orders' };

  for (const _ of [1, 2]) expect(await call('read_query', { query: 'SELECT * FROM orders' })).toEqual(MISSING);
  expect(await write()).toEqual(MISSING);
  expect((await write()).text).toMatch(/^Waiting/);
});

it('approves a tool with a closed schema for the session, although that is stored as an edit', async () => {
  const project = world.addProject('ask: [{ tool: files/write_file, editable: [content] }]');
  const { call } = await connectFiles(project);
  const written = call('write_file', { path: join(project.folder, 'plan.txt'), content: 'A' });

  await world.decide('plan.txt', 'approve', '--edit', 'content=B', '--session');
  await written;

  expect(project.read('plan.txt')).toBe('B');
});
