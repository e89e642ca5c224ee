import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { extract } from 'tar';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { built } from '../cli/support/built.ts';
import { installRealServers } from '../integrations/mcp/support/real-servers.ts';
import { listProcessesIn } from '../support/processes.ts';
import { selectRepetitions } from '../support/repetitions.ts';
import { until } from '../support/until.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

let folder: string;
let project: string;

// Unpacks the project's tarballs, but borrows the other packages.
beforeAll(async () => {
  await built();
  folder = mkdtempSync(join(tmpdir(), "ana's work "));
  project = join(folder, 'books');
  await execa(join(ROOT, 'bin', 'mandate.js'), ['new', project, '--template', 'mcp']);
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  const modules = join(project, 'node_modules');
  for (const name of ['mandate', 'mandate-tools']) {
    const tarball = JSON.parse(read('package.json')).dependencies[name].replace('file:', '');
    mkdirSync(join(modules, name), { recursive: true });
    await extract({ file: join(project, tarball), cwd: join(modules, name), strip: 1 });
  }
  mkdirSync(join(modules, '.bin'));
  symlinkSync('../mandate/bin/mandate.js', join(modules, '.bin', 'mandate'));
  symlinkSync((await installRealServers()).filesystem, join(modules, '.bin', 'mcp-server-filesystem'));
});
afterAll(() => rmSync(folder, { recursive: true }));

const read = (file: string) => readFileSync(join(project, file), 'utf8');

function npm(...args: string[]) {
  const child = execa('npm', args, { cwd: project, env: { NO_COLOR: '1', MODE: undefined }, all: true, reject: false });
  onTestFinished(() => void child.kill());
  return child;
}

it('has the pins that its server gives', async () => {
  const committed = read('mandate.mcp.json');

  expect(await npm('run', 'pin')).toMatchObject({ exitCode: 0 });

  expect(read('mandate.mcp.json')).toBe(committed);
});

it('passes its type check and its tests', async () => {
  expect(await npm('run', '--silent', 'typecheck')).toMatchObject({ all: '', exitCode: 0 });
  expect(await npm('test')).toMatchObject({ all: expect.stringContaining('5 passed (5)'), exitCode: 0 });
});

it.each(selectRepetitions(['0.8.0', '0.9.0']))(
  "compiles the template of %s, and replays its runs on that template's code and the current library",
  async (version) => {
    const released = join(project, 'released');
    mkdirSync(released);
    onTestFinished(() => rmSync(released, { recursive: true }));
    await extract({ file: join(ROOT, 'test', 'releases', `template-mcp-${version}.tar.gz`), cwd: released });
    const program = `import { replayHistories } from 'mandate/testing';
    const workflowsPath = 'released/src/workflows.ts';
    console.log((await replayHistories('released/test/histories', { workflowsPath })).length);`;

    const compiled = await npm('exec', '--call', 'tsc -p released');
    const replayed = await execa(process.execPath, ['--input-type=module', '--eval', program], {
      cwd: project,
      env: { NO_COLOR: '1' },
    });

    expect(compiled).toMatchObject({ all: '', exitCode: 0 });
    expect(replayed.stdout).toBe('3');
  },
);

it('files the invoices in two plans, and leaves no process behind', async () => {
  const child = npm('start');
  let printed = '';
  child.all.on('data', (part: Buffer) => (printed += part.toString()));

  child.stdin.write('approve\n');
  await until('the second plan', () => /Plan 2: .*mandate approve/s.test(printed) || child.exitCode !== null, 180);
  child.stdin.write('approve\n');

  expect(await child).toMatchObject({ exitCode: 0, all: expect.stringContaining('all invoices are filed') });
  const names = readdirSync(join(project, 'invoices'), { recursive: true, encoding: 'utf8' });
  const invoices = names.filter((name) => name.endsWith('.txt')).toSorted();
  expect(invoices).toEqual(['acme/A-1041.txt', 'acme/A-1042.txt', 'globex/G-2207.txt']);
  await until('all processes to exit', () => listProcessesIn(project).length === 0);
});
