import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { McpWorld } from './support/mcp-world.ts';
import { installSqliteServer } from './support/real-servers.ts';
import { withVersion } from '../../support/with-version.ts';

const REFERENCE = readFileSync(new URL('../../../docs/reference/mcp.md', import.meta.url), 'utf8');
const EXAMPLE = /```yaml\n([^`]*sqlite\/read_query[^`]*)```/.exec(REFERENCE)?.[1] ?? '';
const RULES = `wait: 1s\n${EXAMPLE}`;
const INCOMPLETE = RULES.replace('  - tool: sqlite/read_query\n', '');

it("fetches the reference's fact from the reference SQLite server once the user has followed Mandate's advice", async () => {
  const sqlite = { command: await installSqliteServer(), args: ['--db-path', 'shop.db'] };
  const world = await McpWorld.open();
  onTestFinished(() => world.remove());
  await world.start();
  const project = world.addProject(INCOMPLETE);
  project.write('.mcp.json', JSON.stringify({ mcpServers: { sqlite } }));
  const setRules = (rules: string): void => project.write('mandate.rules.yaml', withVersion(rules));
  const readReports = async (): Promise<string[]> => {
    const reports = [await project.run(['rules']), await project.run(['status'])];
    return reports.map(({ stdout }) => stdout.replaceAll(/\s+/g, ' '));
  };

  for (const report of await readReports()) expect(report).toMatch(/sqlite is not wrapped.* run: mandate mcp wrap/);
  expect(await project.run(['mcp', 'wrap', '--yes'])).toMatchObject({ exitCode: 0 });
  for (const report of await readReports()) expect(report).toContain('add "- tool: sqlite/read_query"');

  const session = await project.connect(['--for', 'sqlite', '--client', 'claude']);
  const write = async (query: string): Promise<string> => (await session.call('write_query', { query })).text;
  const { tools } = await session.client.listTools();
  expect(tools.find(({ name }) => name === 'read_query')).not.toHaveProperty('annotations.readOnlyHint');
  setRules('allow: [{ tool: sqlite/* }]');
  await write('CREATE TABLE settings AS SELECT 0 AS frozen');

  const freeze = 'UPDATE settings SET frozen = 1 WHERE frozen = 0';
  setRules(`${INCOMPLETE}  - tool: sqlite/*\n`);
  const [, advised] = /add "(.+)" under "allow"/.exec(await write(freeze)) ?? [];
  setRules(`${INCOMPLETE}  ${advised}\n`);
  for (const report of await readReports()) expect(report).not.toContain('cannot be fetched');
  expect(await write(freeze)).toBe("[{'affected_rows': 1}]");
  expect(await write('INSERT INTO settings VALUES (2)')).toMatch(/^Waiting/);

  setRules(`${RULES}deny: [{ tool: sqlite/write_query, when: 'context.frozen[0].frozen == 1' }]`);
  expect(await write('INSERT INTO settings VALUES (3)')).toContain('returned context.frozen as plain text');

  setRules(RULES.replace('SELECT frozen FROM settings', 'SELECT 1; DROP TABLE settings'));
  expect(await write('INSERT INTO settings VALUES (4)')).toContain('rule drop-data restricts the arguments');
});
