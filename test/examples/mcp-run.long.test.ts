import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { extract } from 'tar';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import type { InboxRow } from '../../src/client.ts';
import { built } from '../cli/support/built.ts';
import { installRealServers } from '../integrations/mcp/support/real-servers.ts';
import { listProcessesIn } from '../support/processes.ts';
import { RUNS_REPETITIONS, selectRepetitions } from '../support/repetitions.ts';
import { until } from '../support/until.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

let folder: string;
let project: string;

const FILED = ['acme/A-1041.txt', 'acme/A-1042.txt', 'globex/G-2207.txt'];

// Unpacks the project's tarball, but borrows the other packages.
beforeAll(async () => {
  await built();
  folder = mkdtempSync(join(tmpdir(), "ana's work "));
  project = join(folder, 'books');
  await execa(join(ROOT, 'bin', 'mandate.js'), ['new', project, '--template', 'mcp'], { env: getEnv() });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  const modules = join(project, 'node_modules');
  const tarball = JSON.parse(read('package.json')).dependencies.mandate.replace('file:', '');
  mkdirSync(join(modules, 'mandate'), { recursive: true });
  await extract({ file: join(project, tarball), cwd: join(modules, 'mandate'), strip: 1 });
  // The released templates import it.
  cpSync(join(ROOT, 'dist', 'mandate-tools'), join(modules, 'mandate-tools'), { recursive: true });
  mkdirSync(join(modules, '.bin'));
  symlinkSync('../mandate/bin/mandate.js', join(modules, '.bin', 'mandate'));
  symlinkSync((await installRealServers()).filesystem, join(modules, '.bin', 'mcp-server-filesystem'));
});
beforeEach(() => {
  for (const name of ['.mandate-data', 'invoices']) rmSync(join(project, name), { recursive: true, force: true });
  cpSync(join(ROOT, 'examples', 'mcp-run', 'invoices'), join(project, 'invoices'), { recursive: true });
});
afterAll(() => rmSync(folder, { recursive: true }));

const read = (file: string) => readFileSync(join(project, file), 'utf8');
const getEnv = () => ({
  NO_COLOR: '1',
  MODE: undefined,
  MANDATE_DATA: undefined,
  XDG_DATA_HOME: join(folder, 'share'),
});

function launch(program: string, args: readonly string[], options: { cwd?: string; env?: object } = {}) {
  const { cwd = project, env } = options;
  const child = execa(program, args, { cwd, env: { ...getEnv(), ...env }, all: true, reject: false });
  onTestFinished(() => void child.kill());
  let printed = '';
  child.all.on('data', (part: Buffer) => (printed += part.toString()));
  async function waitFor(pattern: RegExp): Promise<string> {
    await until(pattern.source, () => pattern.test(printed) || child.exitCode !== null, 180);
    expect(printed).toMatch(pattern);
    return pattern.exec(printed)?.[1] ?? '';
  }
  return { child, waitFor };
}

const npm = (...args: string[]) => launch('npm', args).child;
const mandate = (line: string, env = {}) =>
  launch(join(project, 'node_modules', '.bin', 'mandate'), line.split(' '), { env });

async function approveBothPlans({ child, waitFor }: ReturnType<typeof launch>): Promise<void> {
  child.stdin.write('approve\n');
  await waitFor(/Plan 2: .*mandate approve/s);
  child.stdin.write('approve\n');
  expect(await child).toMatchObject({ exitCode: 0, all: expect.stringContaining('all invoices are filed') });
}

function listInvoices(cwd = project): string[] {
  const names = readdirSync(join(cwd, 'invoices'), { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith('.txt')).toSorted();
}

async function extractReleased(version: string): Promise<string> {
  const released = join(project, 'released');
  mkdirSync(released);
  onTestFinished(() => rmSync(released, { recursive: true }));
  await extract({ file: join(ROOT, 'test', 'releases', `template-mcp-${version}.tar.gz`), cwd: released });
  return released;
}

it('has the pins that its server gives', async () => {
  const committed = read('mandate.mcp.json');

  expect(await npm('run', 'pin')).toMatchObject({ exitCode: 0 });

  expect(read('mandate.mcp.json')).toBe(committed);
});

it('passes its tests', async () => {
  expect(await npm('test')).toMatchObject({ all: expect.stringContaining('pass 2'), exitCode: 0 });
});

it('is checked, planned, run and read without any setting', async () => {
  const unfiled = listInvoices();
  expect(await mandate('check').child).toMatchObject({ exitCode: 0, stderr: '' });
  const planned = await mandate('plan pipeline.yaml').child;
  expect(planned).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('globex/G-2207.txt') });
  expect(listInvoices()).toEqual(unfiled);

  await approveBothPlans(mandate('run pipeline.yaml'));

  expect(listInvoices()).toEqual(FILED);
  expect(await mandate('logs').child).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('inbox is empty') });
  await until('all processes to exit', () => listProcessesIn(project).length === 0);
});

it.runIf(RUNS_REPETITIONS)('files the invoices with npm start, and leaves no process behind', async () => {
  await approveBothPlans(launch('npm', ['start']));

  expect(listInvoices()).toEqual(FILED);
  await until('all processes to exit', () => listProcessesIn(project).length === 0);
});

it('runs for a team with mandate start alone, which picks up a changed approver', async () => {
  const home = { XDG_DATA_HOME: join(folder, 'server') };
  await mandate('trust', home).child;
  const server = mandate('start --url https://mandate.example.org --operator ada --listen 127.0.0.1:0', home);
  await server.waitFor(/Ready\./);
  const created = await mandate('tokens create ada --recover', home).child;
  const asAda = { ...home, MANDATE_TOKEN: /mdt_\S+/.exec(created.stdout)?.[0] };
  await mandate('people add lea', asAda).child;
  const asLea = {
    ...home,
    MANDATE_TOKEN: /mdt_\S+/.exec((await mandate('tokens create lea', asAda).child).stdout)?.[0],
  };
  const original = read('pipeline.yaml');
  onTestFinished(() => writeFileSync(join(project, 'pipeline.yaml'), original));
  writeFileSync(join(project, 'pipeline.yaml'), original.replace(/^approvers:.*/ms, 'approvers: [lea]\n'));
  mkdirSync(join(project, 'invoices', 'globex'));

  const run = mandate('run books', asAda);
  const [request] = await until(
    'the plan',
    async () => {
      const rows = JSON.parse((await mandate('inbox --json', asLea).child).stdout) as InboxRow[];
      return rows.length > 0 && rows;
    },
    180,
  );
  expect(await mandate(`approve ${request?.requestId}`, asLea).child).toMatchObject({ exitCode: 0 });

  expect(await run.child).toMatchObject({ exitCode: 0 });
  expect(listInvoices()).toEqual(FILED);
  expect(existsSync(join(project, '.mandate-data'))).toBe(false);
  const scheduled = await mandate('schedule pipeline.yaml --cron @yearly --time-zone UTC', asAda).child;
  expect(scheduled).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('own copy') });
  server.child.kill();
  await server.child;
});

// That of 0.9.0 has its own loop and worker.
it.each(['0.9.0', '0.10.0'])('still runs the template of %s', async (version) => {
  const cwd = await extractReleased(version);

  await approveBothPlans(launch('npm', ['start'], { cwd }));

  expect(listInvoices(cwd)).toEqual(FILED);
  await until('all processes to exit', () => listProcessesIn(project).length === 0);
});

it.each(selectRepetitions(['0.8.0', '0.9.0']))(
  "compiles the template of %s, and replays its runs on that template's code and the current library",
  async (version) => {
    await extractReleased(version);
    const program = `import { replayHistories } from 'mandate/testing';
    const workflowsPath = 'released/src/workflows.ts';
    console.log((await replayHistories('released/test/histories', { workflowsPath })).length);`;

    const compiled = await npm('exec', '--call', 'tsc -p released');
    const replayed = await launch(process.execPath, ['--input-type=module', '--eval', program]).child;

    expect(compiled).toMatchObject({ all: '', exitCode: 0 });
    expect(replayed.stdout).toBe('3');
  },
);
