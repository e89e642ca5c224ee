import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { listWrappedFiles, saveWrappedFile } from '../../../src/config/mcp/wrapped.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { runHosted } from '../../cli/support/hosts.ts';
import { BANK, McpWorld, type Project } from './support/mcp-world.ts';

const FOR_WRAPPED = ['--for', 'bank', '--client', 'claude'];
const SETTINGS = JSON.stringify({ mcpServers: { bank: { command: 'node', args: [BANK] } } });

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open();
});
afterAll(() => world.remove());

it('wraps the servers of Cursor and VS Code with their variables, guards them, and names the others', async () => {
  const project = world.addProject();
  const server = {
    command: 'node',
    args: ['${workspaceFolder}${/}start.mjs', '${workspaceFolderBasename}'],
    envFile: '${workspaceFolder}/.env',
  };
  const env = { REGION: '${env:ZONE}', A: '${input:api-key}', B: '${input:api_key}' };
  const files = {
    '.cursor/mcp.json': JSON.stringify({ mcpServers: { bank: server, lost: { ...server, envFile: 'none.env' } } }),
    '.vscode/mcp.json': `// Ours\n${JSON.stringify({ inputs: [{ id: 'api-key' }], servers: { bank: { ...server, env } } }, null, 2)}`,
  };
  for (const [name, text] of Object.entries(files)) project.write(name, text);
  project.write('.env', 'PLAN=gold\nREGION=none\n');
  project.write(
    'start.mjs',
    `import { writeFileSync } from 'node:fs';\nconst { PLAN, REGION, A, B } = process.env;\nwriteFileSync('seen.txt', [process.argv[2], PLAN, REGION, A, B].join());\nawait import(${JSON.stringify(BANK)});`,
  );
  const own = { mcpServers: { notes: server }, projects: { [project.folder]: { mcpServers: { local: server } } } };
  project.write('home/.claude.json', JSON.stringify(own));
  project.write('home/.codex/config.toml', '[mcp_servers.docs]\ncommand = "x"\n[mcp_servers.off]\nenabled = false\n');
  const judge = (): string[] =>
    Object.keys(files).map(
      (file) =>
        judgeCall({ tool: 'Bash', input: { command: `echo {} > ${file}` } }, createLocalContext(project.folder, true))
          .verdict,
    );
  expect(judge()).toEqual(['allow', 'allow']);

  const { stdout, stderr } = await project.run(['mcp', 'wrap', '--yes']);

  expect(stderr).toMatch(/lost was not wrapped.*none\.env cannot be read/);
  expect(stdout).toMatch(/are not wrapped:\n.*mcp\.json: lost\n.*json: notes, local\n.*toml: docs\nTo/);
  expect(judge()).toEqual(['deny', 'deny']);
  // The editor inserts its values, and starts the entry in another folder.
  const values: Record<string, string> = { workspaceFolder: project.folder, 'env:ZONE': 'eu' };
  const inserted = (project.read('.vscode/mcp.json') ?? '')
    .replace('// Ours', '')
    .replaceAll(/\$\{(.+?)\}/g, (_, name: string) => values[name] ?? name);
  const { bank } = (JSON.parse(inserted) as { servers: { bank: { args: string[]; env: Record<string, string> } } })
    .servers;
  const { client } = await world.addProject().connect(bank.args.slice(bank.args.indexOf('mcp') + 1), bank.env);
  await client.listTools();
  expect(project.read('seen.txt')).toBe(`${basename(project.folder)},gold,eu,input:api-key,input:api_key`);

  rmSync(join(project.folder, '.vscode'), { recursive: true });
  await project.run(['mcp', 'wrap', '--undo']);
  expect(Object.keys(files).map((name) => project.read(name))).toEqual(Object.values(files));
});

async function addWrapped(): Promise<Project> {
  const project = world.addProject();
  project.write('.mcp.json', SETTINGS);
  await project.run(['mcp', 'wrap', '--yes']);
  return project;
}

it('follows a renamed folder, also with a record of 0.1.0, and gives a copy nothing', async () => {
  const [project, renamed, copy] = [await addWrapped(), world.addProject(), world.addProject()];
  for (const each of listWrappedFiles(world.cli.folder))
    saveWrappedFile(world.cli.folder, { ...each, folderId: undefined });
  expect(await project.run(['mcp', ...FOR_WRAPPED, '--no-start'])).toMatchObject({ exitCode: 0 });
  cpSync(project.folder, copy.folder, { recursive: true });
  rmSync(renamed.folder, { recursive: true });
  renameSync(project.folder, renamed.folder);

  expect(await copy.run(['mcp', ...FOR_WRAPPED, '--no-start'])).toMatchObject({ exitCode: 2 });
  expect((await (await renamed.connect(FOR_WRAPPED)).client.listTools()).tools).toHaveLength(5);
  expect(listWrappedFiles(world.cli.folder)).toMatchObject([{ servers: [{ origin: project.folder }] }]);

  const last = `${renamed.folder}-last`;
  onTestFinished(() => rmSync(last, { recursive: true, force: true }));
  renameSync(renamed.folder, last);
  const env = { HOME: join(copy.folder, 'home'), MANDATE_DATA: world.cli.folder };
  expect(await runHosted(['uninstall', '--yes'], env, copy.folder)).toMatchObject({ exitCode: 0 });
  expect(readFileSync(join(last, '.mcp.json'), 'utf8')).toBe(SETTINGS);
});

it('takes over a project that has moved to another disk when a person says so', async () => {
  const [project, moved] = [await addWrapped(), world.addProject()];
  cpSync(project.folder, moved.folder, { recursive: true });
  rmSync(project.folder, { recursive: true });

  expect((await moved.run(['mcp', ...FOR_WRAPPED])).stderr).toContain(`was ${project.folder}, run: mandate mcp wrap`);
  expect(await moved.run(['mcp', 'wrap', '--undo'])).toMatchObject({ exitCode: 2 });
  await moved.run(['mcp', 'wrap', '--undo', '--yes']);
  expect(moved.read('.mcp.json')).toBe(SETTINGS);
});
