import { execFile, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { environmentOf, isGone } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { built, temporalSettings } from '../../cli/support/built.ts';
import { runHosted } from '../../cli/support/hosts.ts';

const run = promisify(execFile);

let program: string;
let root: string;
let project: string;
let hookFolder: string;

beforeAll(async () => {
  program = await built();
});
beforeEach(async () => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-background-')));
  project = join(root, 'shop');
  hookFolder = join(root, 'data', 'judge');
  mkdirSync(join(root, 'home', '.claude'), { recursive: true });
  mkdirSync(project);
  await mandate('init', '--yes');
});
afterEach(async () => {
  await mandate('dev', '--stop');
  rmSync(root, { recursive: true });
});

function environment(): Record<string, string> {
  return {
    PATH: process.env['PATH'] ?? '',
    HOME: join(root, 'home'),
    MANDATE_DATA: join(root, 'data'),
    ...temporalSettings(),
    ANTHROPIC_API_KEY: 'of-the-client',
    NODE_EXTRA_CA_CERTS: '/dev/null',
  };
}

async function mandate(...args: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await runHosted(args, environment(), project);
  if (exitCode !== 0) throw new Error(stderr);
  return stdout;
}

async function callHook(
  command: string,
  program: readonly [string, string] = ['sh', 'hook.sh'],
  env = {},
): Promise<string> {
  const [shell, script] = program;
  const hook = spawn(shell, [join(hookFolder, script), 'claude'], { env: { ...environment(), ...env } });
  hook.stdin.end(JSON.stringify({ session_id: 's', cwd: project, tool_name: 'Bash', tool_input: { command } }));
  return text(hook.stdout);
}

/** Approves the request of a hook's call. Fails with the hook's answer if the hook does not wait. */
async function approve(title: string, call: Promise<string>): Promise<void> {
  let answer: string | undefined;
  void call.then((said) => (answer = said));
  const requestId = await until(`a request about ${title}`, async () => {
    expect(answer).toBeUndefined();
    if (!existsSync(join(hookFolder, 'server.conf'))) return undefined;
    const inbox = JSON.parse(await mandate('inbox', '--json')) as { requestId: string; title: string }[];
    return inbox.find((each) => each.title === title)?.requestId;
  });
  await mandate('approve', requestId, '--reason', 'fine');
}

function serverPid(): number {
  return Number(/^# (\d+)/.exec(readFileSync(join(hookFolder, 'server.conf'), 'utf8'))?.[1]);
}

it('starts Mandate once for several sessions, and asks there', async () => {
  expect(await callHook('npm test')).toBe('');
  // The second one is the program for Windows.
  const calls = [callHook('npm publish'), callHook('cargo publish', ['node', 'hook.cjs'])] as const;
  await approve('npm publish', calls[0]);
  await approve('cargo publish', calls[1]);
  expect(await Promise.all(calls)).toEqual(['', '']);

  const log = readFileSync(join(root, 'data', 'dev.log'), 'utf8');
  expect(log.match(/^Ready\./gm)).toHaveLength(1);
  expect(log).not.toContain('already running');
  expect(log).not.toContain('/sign-in#');
  const pid = serverPid();
  expect(environmentOf(pid)).toContain('NODE_EXTRA_CA_CERTS=/dev/null');
  expect(environmentOf(pid)).not.toContain('of-the-client');

  const { page, signIn } = JSON.parse(await mandate('dev', '--json')) as Record<string, string>;
  expect(signIn).toContain(`${page}/sign-in#`);
  expect((await fetch(`${page}/sign-in`)).status).toBe(200);

  // A killed server leaves its address behind.
  process.kill(pid, 'SIGKILL');
  const late = callHook('gem push a.gem');
  await until('another server', () => serverPid() !== pid);
  await approve('gem push a.gem', late);
  expect(await late).toBe('');
});

it('stays stopped until people start it again', async () => {
  await mandate('dev', '--detach');
  const pid = serverPid();
  expect(await mandate('dev', '--stop')).toMatch(/^Mandate is stopped\./);
  expect(isGone(pid)).toBe(true);

  expect(await callHook('npm publish')).toContain('Mandate is not running');
  expect(await callHook('npm test')).toBe('');
  expect(existsSync(join(hookFolder, 'starting'))).toBe(false);
});

it('tells the agent why it could not start', async () => {
  const answer = await callHook('npm publish', undefined, { MANDATE_DATTA: 'misspelt' });

  expect(answer).toMatch(/Mandate could not start.*Unknown setting MANDATE_DATTA/);
});

it('judges calls without a server when npx has deleted the package', async () => {
  writeFileSync(join(hookFolder, 'start.json'), JSON.stringify({ program: join(root, 'deleted.js') }));

  expect(await callHook('npm publish')).toContain('Mandate is not running');
  expect(await callHook('npm test')).toBe('');
});

it('ends without calls for the given time', async () => {
  const { stderr } = await run(process.execPath, [program, 'dev', '--idle-timeout', '1s'], { env: environment() });
  expect(stderr).toContain('Waiting for running actions');
});
