import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { check } from 'prettier';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { isTrustedProject } from '../../src/cli/project/trusted-projects.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

let cli: Cli;
beforeAll(async () => {
  cli = await openCli();
});
afterAll(async () => cli.remove());

it.each(['typescript', 'python'])('creates a pipeline in %s that publishes after an approval', async (language) => {
  const folder = join(cli.folder, 'made', language);
  const created = await cli.run(['new', folder, '--language', language]);
  const run = await cli.run(['run', join(folder, 'pipeline.yaml')], { input: 'approve because I read it\n' });

  expect(created).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('pipeline.yaml') });
  expect(run).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('completed') });
});

it.each([
  [
    'typescript',
    ['mandate-tools.d.mts', 'mandate-tools.mjs'],
    process.execPath,
    '-e',
    "import('./mandate-tools.mjs').then((tools) => console.log(tools.govern.name))",
  ],
  ['python', ['mandate_tools.py'], 'python3', '-Bc', 'from mandate_tools import govern; print(govern.__name__)'],
])('copies govern in %s into a project, and overwrites nothing', async (language, files, program, ...args) => {
  const folder = join(cli.folder, `project-${language}`);
  const command = ['new', folder, '--template', 'tools', '--language', language];
  await mkdir(folder);
  await writeFile(join(folder, 'own.txt'), 'mine');

  expect(await cli.run(command)).toMatchObject({ exitCode: 0 });
  expect((await readdir(folder)).sort()).toEqual([...files, 'own.txt']);
  expect(await execa(program, args, { cwd: folder })).toMatchObject({ stdout: 'govern' });
  expect(await cli.run(command)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('exists') });
});

it.each(['pipeline', 'tools'])("writes the %s template in Prettier's default style", async (template) => {
  const folder = join(cli.folder, `formatted-${template}`);
  await cli.run(['new', folder, '--template', template]);

  for (const filepath of await readdir(folder))
    expect(await check(await readFile(join(folder, filepath), 'utf8'), { filepath })).toBe(true);
});

it('creates a playground whose agents do nothing until they are under rules', async () => {
  const cwd = join(cli.folder, "ana's shop");
  expect(await cli.run(['new', cwd, '--template', 'playground'])).toMatchObject({ exitCode: 0 });

  const start = (agent: string) => execa(process.execPath, [agent], { cwd, reject: false });
  expect(await Promise.all(['scripted-agent.mjs', 'bank-agent.mjs'].map(start))).toMatchObject([
    { exitCode: 1, stdout: '', stderr: expect.stringContaining('mandate init') },
    { exitCode: 1, stdout: '', stderr: expect.stringContaining('mandate mcp wrap') },
  ]);
});

it.each(['workflow', 'mcp'])("lists the %s template's pipeline under its new name, and trusts it", async (template) => {
  const folder = join(cli.folder, `shop-${template}`);
  const env = { XDG_DATA_HOME: cli.folder };
  await cli.run(['new', folder, '--template', template], { env });
  const read = async (file: string) => parse(await readFile(join(folder, file), 'utf8'));

  const name = `shop-${template}`;
  expect(await read('pipeline.yaml')).toMatchObject({ name });
  expect(await read('mandate.yaml')).toMatchObject({ pipelines: [{ name, file: 'pipeline.yaml' }] });
  expect(isTrustedProject(folder, env)).toBe(true);
});

it.each(['pipeline', 'playground', 'workflow', 'mcp'])('refuses a folder with files for a %s', async (template) => {
  const file = join(cli.folder, 'pipeline.yaml');
  await writeFile(file, 'mine');

  expect(await cli.run(['new', cli.folder, '--template', template])).toMatchObject({ exitCode: 1, stdout: '' });
  expect(await readFile(file, 'utf8')).toBe('mine');
});

it.each([
  [['new'], 2, /name/],
  [['new', 'my release'], 2, /"my release" is not a valid pipeline name.*\n +Try: mandate new my-release$/],
  [['new', 'on call', '--template', 'workflow'], 2, /Try: mandate new on-call --template workflow$/],
  [['new', 'oncall', '--template', 'workflow', '--language', 'python'], 2, /only available in TypeScript/],
  [['new', '/dev/null/x'], 1, /^mandate: Cannot create the folder \/dev\/null\/x: part of the path is a file/],
])('refuses %j', async (args, exitCode, message) => {
  expect(await cli.run(args)).toMatchObject({ exitCode, stderr: expect.stringMatching(message) });
});
