import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { parse } from 'jsonc-parser';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createHookCommand } from '../../../src/integrations/adapters/shared/hook-command.ts';
import { findFreePorts } from '../../../src/dev/temporal-server.ts';
import { isSelected } from '../../agents/support/selected.ts';
import { built } from '../../cli/support/built.ts';
import { runHosted } from '../../cli/support/hosts.ts';
import type { Ended } from '../../cli/support/running.ts';
import { fakeCondaManager } from '../../support/fake-programs.ts';
import { withVersion } from '../../support/with-version.ts';

const CLAUDE = '../home/.claude/settings.json';
const SETTINGS = '{\n    "permissions": { "allow": ["Bash(ls)"] },\n    "hooks": { "Stop": [] }\n}';

let program: string;
let root: string;
let project: string;

beforeAll(async () => {
  program = await built();
  root = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-init-')));
});
afterAll(() => rmSync(root, { recursive: true }));

beforeEach(() => {
  rmSync(root, { recursive: true });
  project = join(root, 'shop');
  mkdirSync(project, { recursive: true });
  execFileSync('git', ['init', '--quiet', project]);
  for (const folder of ['.claude', '.codex', '.gemini', '.config/opencode']) {
    mkdirSync(join(root, 'home', folder), { recursive: true });
  }
  writeFile(CLAUDE, SETTINGS);
});

function writeFile(name: string, text: string): void {
  mkdirSync(dirname(join(project, name)), { recursive: true });
  writeFileSync(join(project, name), text);
}

function environment(): Record<string, string> {
  return {
    // Without the coding agents of this machine.
    PATH: `${join(root, 'bin')}:/usr/bin:/bin`,
    HOME: join(root, 'home'),
    MANDATE_DATA: join(root, 'data'),
  };
}

function mandate(...args: readonly string[]): Promise<Ended> {
  return runHosted(args, environment(), project);
}

/** The text of each file, but for Mandate's own data and the repository. */
function files(): Record<string, string> {
  const names = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(
    (name) => !/^data|^shop\/\.git(?:\/|$)/.test(name) && statSync(join(root, name)).isFile(),
  );
  return Object.fromEntries(names.sort().map((name) => [name, readFileSync(join(root, name), 'utf8')]));
}

function callHook(client: string, message: string, env: Record<string, string> = {}): string {
  const script = join(root, 'data', 'judge', 'hook.sh');
  const { status, stdout } = spawnSync('sh', [script, client], {
    input: message,
    env: { ...environment(), ...env },
    encoding: 'utf8',
    maxBuffer: 1e8,
  });
  expect(status).toBe(0);
  return stdout;
}

/** Returns the commands of the hooks in a settings file: one that judges calls, then those for other events. */
function hookCommands(file: string): readonly string[] {
  const { hooks } = parse(readFileSync(join(project, file), 'utf8')) as {
    hooks: Record<string, { hooks: { command: string }[] }[]>;
  };
  const { PreToolUse: ofClaude = [], BeforeTool: ofGemini = [], ...events } = hooks;
  return [ofClaude, ofGemini, ...Object.values(events)]
    .flat()
    .flatMap((group) => group.hooks.map((hook) => hook.command));
}

function runHook(hook: string, command: string, env: Record<string, string>): string {
  const { status, stdout } = spawnSync('sh', ['-c', hook], {
    input: message(command),
    cwd: project,
    env,
    encoding: 'utf8',
  });
  expect(status).toBe(0);
  return stdout;
}

function message(command: string): string {
  const call = { tool_name: 'Bash', tool_input: { command }, hook_event_name: 'PreToolUse' };
  return JSON.stringify({ session_id: 's1', cwd: project, ...call, a_new_field: [1] });
}

it('leaves the installation of Temporal to the first call that needs it', async () => {
  await fakeCondaManager(join(root, 'bin'), 'micromamba');
  const [closedPort] = await findFreePorts(1);
  const env = { ...environment(), HTTPS_PROXY: `http://127.0.0.1:${closedPort}` };
  const { status } = spawnSync(process.execPath, [program, 'init', '--yes'], { cwd: project, env });

  expect(status).toBe(0);
  expect(Object.keys(files()).filter((name) => /installs\.log$|\/temporal$/.test(name))).toEqual([]);
});

it('adds a hook for each client, changes nothing the second time, and restores each file exactly', async () => {
  const before = files();

  const { exitCode, stdout, stderr } = await mandate('init', '--yes', '--no-start');
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  expect(stdout).not.toContain('Do not commit');
  const installed = files();
  expect(Object.keys(installed)).toEqual([
    'home/.claude/settings.json',
    'home/.codex/hooks.json',
    'home/.config/opencode/plugins/mandate.js',
    'home/.gemini/settings.json',
    'shop/.claude/mandate/.gitignore',
    'shop/mandate.rules.yaml',
  ]);
  expect(installed['home/.claude/settings.json']).toContain('    "permissions": { "allow": ["Bash(ls)"] },');

  expect((await mandate('init', '--yes', '--no-start')).stdout).toContain('already up to date');
  expect(files()).toEqual(installed);

  expect((await mandate('init', '--undo')).exitCode).toBe(0);
  expect(files()).toEqual(before);
});

it('removes only its own hook from settings that have changed since', async () => {
  await mandate('init', '--yes', '--no-start');
  const file = join(project, CLAUDE);
  writeFileSync(file, readFileSync(file, 'utf8').replace('Bash(ls)', 'Bash(cat)'));
  writeFile('mandate.rules.yaml', 'deny:\n  - drop-data\n');
  await mandate('init', '--undo');

  expect(readFileSync(file, 'utf8')).toBe(SETTINGS.replace('Bash(ls)', 'Bash(cat)'));
  expect(readFileSync(join(project, 'mandate.rules.yaml'), 'utf8')).toBe('deny:\n  - drop-data\n');
});

it('lists its changes as a plan until they are confirmed', async () => {
  const before = files();

  const { stdout } = await mandate('init', '--no-start');

  expect(stdout).toMatch(/settings\.json +will be changed.*mandate\.rules\.yaml +will be created/s);
  expect(files()).toEqual(before);
});

it('updates an installation that has only the hook for calls', async () => {
  await mandate('init', '--yes', '--no-start');
  const installed = files();
  const file = join(root, 'home', '.codex', 'hooks.json');
  const { hooks } = JSON.parse(readFileSync(file, 'utf8')) as { hooks: Record<string, unknown> };
  expect(Object.keys(hooks)).toEqual(['PreToolUse', 'Stop', 'SessionEnd']);
  writeFileSync(file, JSON.stringify({ hooks: { PreToolUse: hooks['PreToolUse'] } }, null, 2));

  await mandate('init', '--yes', '--no-start');
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual(JSON.parse(installed['home/.codex/hooks.json'] ?? ''));
});

it("keeps the team's hook when another member removes the hooks", async () => {
  await mandate('init', '--shared', '--yes', '--no-start');
  const installed = files();
  const asMember = { ...environment(), MANDATE_DATA: join(root, 'data-of-a-member') };
  const member = async (...args: string[]): Promise<string> => (await runHosted(args, asMember, project)).stdout;
  await member('init', '--yes', '--no-start');
  expect(await member('init', '--undo')).toMatch(/settings\.json kept: the hook in this file belongs to your team/);

  expect(files()[`shop/.claude/settings.json`]).toBe(installed['shop/.claude/settings.json']);
  expect((await mandate('init', '--undo')).stdout).toMatch(/\.claude\/settings\.json removed/);
});

it("writes a hook to the team's settings that works for each member", async () => {
  const { exitCode, stdout, stderr } = await mandate('init', '--shared', '--yes', '--no-start');
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  expect(stdout).not.toContain('Do not commit');
  const text = readFileSync(join(project, '.claude/settings.json'), 'utf8');
  expect(text).not.toContain(root);
  expect(readFileSync(join(project, '.gemini/settings.json'), 'utf8')).not.toContain(root);
  expect((await mandate('init', '--yes', '--no-start')).stdout).toContain('already up to date');

  const [hook = ''] = hookCommands('.claude/settings.json');
  expect(runHook(hook, 'npm test', environment())).toBe('');
  expect(runHook(hook, 'git push --force origin main', environment())).toContain('rewrite-shared-branch');
  const { PATH = '' } = environment();
  expect(runHook(hook, 'npm test', { PATH, HOME: join(root, 'colleague') })).toContain('install Mandate');
});

it('writes a hook that blocks nothing in another home folder, as in a container', async () => {
  await mandate('init', '--yes', '--no-start');
  const [hook = '', ...events] = hookCommands(CLAUDE);
  const { PATH = '', HOME = '' } = environment();
  const colleague = { PATH, HOME: join(root, 'colleague') };
  const denied = 'git push --force origin main';

  expect(runHook(hook, denied, { PATH, HOME })).toContain('rewrite-shared-branch');
  // Colleagues with Mandate use their own.
  expect(runHook(hook, denied, { ...colleague, MANDATE_DATA: join(root, 'data') })).toContain('rewrite-shared-branch');
  renameSync(join(root, 'data'), join(root, 'moved'));
  for (const command of [hook, ...events]) expect(runHook(command, denied, colleague)).toBe('');
  expect(runHook(hook, 'npm test', { PATH, HOME })).toContain('mandate uninstall');
});

it('judges calls with a Node program alone on Windows', async () => {
  await mandate('init', '--yes', '--no-start');
  rmSync(join(root, 'data', 'judge', 'hook.sh'));
  const command = createHookCommand(join(root, 'data'), 'claude', 'call', 'win32');
  expect(command).toMatch(/^node "[^"\\]+\/judge\/hook\.cjs" claude$/);
  const answer = (input: string): string =>
    spawnSync('sh', ['-c', command], { input, env: { ...environment(), PATH: process.env['PATH'] }, encoding: 'utf8' })
      .stdout;
  expect(answer(message('npm test'))).toBe('');
  expect(answer(message('git push --force origin main'))).toContain('"permissionDecision":"deny"');
  expect(answer('')).toContain('"permissionDecision":"deny"');
});

describe('mandate doctor', () => {
  /** Stands in for Codex, which reports its hooks over standard input and output. */
  function installCodex(trustStatus: string): void {
    const file = join(root, 'bin', 'codex');
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(
      file,
      withVersion(`#!${process.execPath}
if (process.argv[2] !== 'app-server') process.exit(1);
const { hooks } = JSON.parse(require('node:fs').readFileSync(process.env.HOME + '/.codex/hooks.json', 'utf8'));
const [{ command }] = hooks.PreToolUse[0].hooks;
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { id, method } = JSON.parse(line);
  const result = method === 'hooks/list' ? { data: [{ hooks: [{ command, trustStatus: '${trustStatus}' }] }] } : {};
  if (id !== undefined) console.log(JSON.stringify({ id, result }));
});
`),
    );
    chmodSync(file, 0o700);
  }

  async function findings(): Promise<readonly { check: string; status: string; detail: string }[]> {
    return JSON.parse((await mandate('doctor', '--json')).stdout) as Awaited<ReturnType<typeof findings>>;
  }

  async function checkHooks(): Promise<Record<string, string>> {
    const ofHooks = (await findings()).filter(({ check }) => check.startsWith('hook '));
    return Object.fromEntries(ofHooks.map(({ check, status, detail }) => [check.slice(5), `${status}: ${detail}`]));
  }

  beforeEach(() => mandate('init', '--yes', '--no-start'));

  it('reports hooks that work, are missing, or are not trusted', async () => {
    installCodex('trusted');
    const works = expect.stringMatching(/^ok: /) as string;
    expect(await checkHooks()).toEqual({ claude: works, codex: works, gemini: works, opencode: works });

    installCodex('untrusted');
    rmSync(join(root, 'home/.gemini/settings.json'));
    expect(await checkHooks()).toMatchObject({
      codex: 'warn: Codex does not trust the hook, and skips it',
      gemini: `fail: the hook in ${join(root, 'home/.gemini/settings.json')} is gone, so Gemini CLI isn't governed`,
    });
  });

  it('reports mistakes in the rules file', async () => {
    const check = async (): Promise<unknown> => (await findings()).find(({ check: name }) => name === 'rules file');
    expect(await check()).toMatchObject({ status: 'ok' });

    writeFile('mandate.rules.yaml', withVersion('denny: []\nask: publish\n'));
    expect(await check()).toMatchObject({
      status: 'fail',
      detail:
        'invalid, so the last valid version applies in hooks: mandate.rules.yaml:1:1: "denny" is unknown; did you mean deny?; mandate.rules.yaml:2:1: ask must be a list',
    });
    expect(await mandate('judge', 'ls')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('did you mean deny?'),
    });
  });

  it('reports hooks that fail or refuse nothing', async () => {
    const script = join(root, 'data', 'judge', 'hook.sh');
    writeFileSync(script, 'exit 1');
    expect((await checkHooks())['claude']).toMatch(/^fail: .* failed or timed out$/);

    writeFileSync(script, 'exit 0');
    expect((await checkHooks())['claude']).toMatch(/^fail: .* that it should deny$/);
  });
});

it.each(['rules.json', 'start.json'])('judges calls when a power failure has emptied %s', async (name) => {
  await mandate('init', '--yes', '--no-start');
  writeFileSync(join(root, 'data', 'judge', name), '');

  expect(callHook('claude', message('npm test'))).toBe('');
  expect(callHook('claude', message('git push --force origin main'))).toContain('rewrite-shared-branch');
});

it('leaves settings alone that are not JSON', async () => {
  writeFile(CLAUDE, '{ "hooks": ');

  expect(await mandate('init', '--yes', '--no-start')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('it is not valid JSON'),
  });
  expect(readFileSync(join(project, CLAUDE), 'utf8')).toBe('{ "hooks": ');
});

it('keeps the byte order mark of settings', async () => {
  const settings = '\uFEFF{ "model": "opus" }\n';
  writeFile(CLAUDE, settings);

  await mandate('init', '--yes', '--no-start');
  expect(readFileSync(join(project, CLAUDE), 'utf8')).toMatch(/^\uFEFF\{[^]*hook\.sh/);
  await mandate('init', '--undo');
  expect(readFileSync(join(project, CLAUDE), 'utf8')).toBe(settings);
});

describe.each(['claude', 'codex', 'gemini', 'opencode'])('while Mandate is not running, the hook of %s', (client) => {
  const refused = client === 'gemini' ? '"decision":"deny"' : '"permissionDecision":"deny"';

  beforeEach(() => mandate('init', '--yes', '--no-start'));

  it('refuses calls that are denied or need a person, and allows the rest', () => {
    expect(callHook(client, message('git push --force origin main'))).toContain(refused);
    expect(callHook(client, message('npm publish'))).toContain(refused);
    expect(callHook(client, message('npm test'))).toBe('');
    expect(callHook(client, message('printf "%s\\n" "$HOME" \'`true`\''))).toBe('');
  });

  it('refuses a call that it cannot read', () => {
    expect(callHook(client, message('npm test').slice(0, -9))).toContain(refused);
    expect(callHook(client, '')).toContain(refused);
  });

  // The shell needs seconds for such a call.
  it.each([client].filter(isSelected))('refuses a call of %s that is too large', () => {
    expect(callHook(client, message(`echo ${'x'.repeat(20_000_000)}`))).toContain(refused);
  });

  it('applies the built-in rules when the rules file has a mistake', () => {
    writeFile('mandate.rules.yaml', withVersion('denny: []\n'));

    expect(callHook(client, message('git push --force origin main'))).toContain(refused);
  });

  it('says nothing at the end of a turn, whatever fails', () => {
    const script = join(root, 'data', 'judge', 'hook.sh');
    const end = (input: string): unknown =>
      spawnSync('sh', [script, client, 'event'], { input, env: environment(), encoding: 'utf8' });
    const silent = { status: 0, stdout: '', stderr: '' };
    expect(end('{"hook_event_name":"Stop"}')).toMatchObject(silent);
    // A server that was killed leaves this file behind, and its process ID may be in use.
    writeFileSync(join(root, 'data', 'judge', 'server.conf'), `# ${process.pid}\nurl = "http://127.0.0.1:1/"\n`);
    expect(end('{')).toMatchObject(silent);
    rmSync(join(root, 'data', 'judge', 'hook-program.cjs'));
    expect(end('{')).toMatchObject(silent);
  });

  it('refuses every call when its program is missing', () => {
    rmSync(join(root, 'data', 'judge', 'hook-program.cjs'));

    expect(callHook(client, message('npm test'))).toContain(refused);
  });
});

it.each([
  ['git', 'push', '--force'],
  ['npm', 'publish'],
])('asks for quotes around a command: %s %s', async (...command) => {
  expect(await mandate('judge', ...command)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('Put the command in quotes.'),
  });
  expect((await mandate('judge', '--force')).stderr).toContain("unknown option '--force'");
});
