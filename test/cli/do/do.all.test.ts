import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { createShop, gitIn, SCRIPTED_AGENT, type Shop } from '../../support/shop.ts';
import { built, temporalSettings } from '../support/built.ts';
import { runHosted } from '../support/hosts.ts';
import { startProcess, type Ended } from '../support/running.ts';

const SCRIPTED = ['--program', SCRIPTED_AGENT, '--no-sandbox'];
const TASK = ['do', 'fix the cart total', '--check', 'npm test', ...SCRIPTED];

let program: string;
let root: string;
let shop: Shop;
/** Holds the user's home and data folders. */
let user: string;

beforeAll(async () => {
  program = await built();
});
beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-do-')));
  user = root;
  shop = createShop(root);
  mkdirSync(join(root, 'home'));
});
afterEach(async () => {
  if (hasStarted()) await runHosted(['dev', '--stop'], shell());
  rmSync(root, { recursive: true });
});

const hasStarted = (): boolean => existsSync(join(root, 'data'));

interface Call {
  readonly env?: Record<string, string>;
  readonly input?: string;
  readonly cwd?: string;
}

function shell(env = {}): Record<string, string | undefined> {
  return {
    PATH: process.env['PATH'],
    HOME: join(user, 'home'),
    MANDATE_DATA: join(user, 'data'),
    ...temporalSettings(),
    GIT_CEILING_DIRECTORIES: tmpdir(),
    ...env,
  };
}

function mandate(args: readonly string[], { env, input, cwd = shop.checkout }: Call = {}): Promise<Ended> {
  return runHosted(args, shell(env), cwd, input);
}

const pushedBranches = (): string[] =>
  gitIn(shop.remote, 'for-each-ref', '--format=%(refname:short)', 'refs/heads/mandate').split('\n').filter(Boolean);

/** Returns a PATH with nothing but git, Node and these shell scripts. */
function pathWith(scripts: Record<string, string> = {}): string {
  const folder = mkdtempSync(join(root, 'bin-'));
  symlinkSync(execFileSync('sh', ['-c', 'command -v git'], { encoding: 'utf8' }).trim(), join(folder, 'git'));
  symlinkSync(process.execPath, join(folder, 'node'));
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  return folder;
}

async function refusal(args: readonly string[], call?: Call): Promise<Record<string, unknown>> {
  const { exitCode, stderr } = await mandate([...args, '--json'], call);
  return { exitCode, ...(JSON.parse(stderr) as { error: object }).error };
}

describe('a task', () => {
  // The first of these tests starts Mandate, and the others share it.
  const shared = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-do-user-')));
  beforeAll(() => mkdirSync(join(shared, 'home')));
  beforeEach(() => void (user = shared));
  afterAll(async () => {
    await runHosted(['dev', '--stop'], shell());
    rmSync(shared, { recursive: true });
  });

  it('goes from the plan over a failed check to one push, and leaves the checkout alone', async () => {
    writeFileSync(join(shop.checkout, 'notes.txt'), 'mine');
    const refs = gitIn(shop.checkout, 'show-ref');

    const { exitCode, stderr, stdout } = await mandate(TASK, { input: 'approve\napprove\n' });

    expect(stderr).toMatch(
      /notes\.txt.*\nscripted-agent, from origin\/main, not sandboxed\. Ctrl-C leaves it running\.\n.*Round the total to cents.*npm test failed.*npm test passed/s,
    );
    expect(stderr).toMatch(/Denied: git push.*Mandate pushes the commit after the review; leave/);
    const [branch = ''] = pushedBranches();
    expect({ exitCode, branches: pushedBranches() }).toEqual({
      exitCode: 0,
      branches: [expect.stringMatching(/^mandate\/cart-total-[\da-f]{4}$/)],
    });
    expect(stdout).toContain(`Pushed ${branch}.`);
    expect(gitIn(shop.remote, 'show', `${branch}:cart.js`)).toContain('* 100) / 100');
    expect(gitIn(shop.remote, 'rev-parse', `${branch}~`)).toBe(gitIn(shop.remote, 'rev-parse', 'main'));
    expect(gitIn(shop.checkout, 'show-ref')).toBe(refs);
    expect(gitIn(shop.checkout, 'status', '--porcelain')).toBe('?? notes.txt');
  });

  it('says that it waits when the piped answers run out, and continues in the background after Ctrl-C', async () => {
    const following = startProcess(program, [...TASK, '--json', '--budget', '2'], shell(), shop.checkout);
    following.closeInput('approve\n');
    await following.sees(/Push .*\nThere are no more answers.*: mandate approve \S+\n/);
    expect(following.output.stderr.match(/no more answers/g)).toHaveLength(1);
    expect(following.output.stderr).toContain('at most $2');
    following.kill('SIGINT');
    const { runId } = JSON.parse(following.output.stdout.split('\n')[0] ?? '') as { runId: string };

    expect(await following.ended()).toMatchObject({
      exitCode: 130,
      stderr: expect.stringContaining(`--resume ${runId}`),
    });
    expect(await mandate(['run', '--resume', runId], { input: 'approve\n' })).toMatchObject({ exitCode: 0 });
    expect(pushedBranches()).toHaveLength(1);
  });

  it('pushes nothing after a rejection', async () => {
    const { stdout } = await mandate([...TASK, '--no-plan', '--detach', '--json']);
    const { runId } = JSON.parse(stdout) as { runId: string };

    const { exitCode } = await mandate(['run', '--resume', runId], { input: 'reject because it can wait\n' });

    expect({ exitCode, branches: pushedBranches() }).toEqual({ exitCode: 3, branches: [] });
  });

  it('keeps braces, quotes and line breaks in the printed pipeline, which runs', async () => {
    const text = `say "{{run.id}}" and '{{{ $HOME\n# {{`;
    const log = join(root, 'log');
    const print = `cat >> ${log} <<'END'\n${text}\nEND`;
    const agent = join(root, 'agent.sh');
    writeFileSync(
      agent,
      `#!/bin/sh\n[ "$1" = --version ] || cat > ${root}/prompt\nexec node ${SCRIPTED_AGENT} "$@"\n`,
      {
        mode: 0o755,
      },
    );
    const options = ['--setup', print, '--check', print, '--program', agent, '--no-plan', '--no-sandbox'];
    const { stdout } = await mandate(['do', text, ...options, '--print-pipeline'], {
      env: { MANDATE_DATA: join(root, 'data') },
    });
    expect(hasStarted()).toBe(false);
    writeFileSync(join(root, 'task.yaml'), stdout);

    const ended = await mandate(['run', 'task.yaml'], { cwd: root, input: 'approve\n' });

    expect(ended).toMatchObject({ exitCode: 0 });
    expect(readFileSync(join(root, 'prompt'), 'utf8')).toContain(text);
    // The set-up and the check run on the base, and again on the change.
    expect(readFileSync(log, 'utf8')).toBe(`${text}\n`.repeat(4));
  });

  it('uses the first installed client, with a budget that it can count', async () => {
    const checks = ['--check', 'npm test', '--check', 'npm  test', '--check', '!'];

    const { stdout } = await mandate(['do', '修理', ...checks, '--print-pipeline'], {
      env: { PATH: pathWith({ opencode: '', codex: '' }) },
    });

    expect(parse(stdout)).toMatchObject({
      stages: [
        {
          agent: { adapter: 'codex', sandbox: true, budget: { maxTokens: 5_000_000 } },
          repository: { base: 'main', branch: 'mandate/task-{{run.id}}' },
          verify: [{ name: 'npm-test' }, { name: 'npm-test.2' }, { name: 'check' }],
        },
      ],
    });
  });
});

async function earlyRefusal(args: readonly string[], call?: Call): Promise<Record<string, unknown>> {
  const refused = await refusal(args, call);
  expect(hasStarted()).toBe(false);
  return refused;
}

describe('before anything starts, it refuses', () => {
  it.each([
    ['an empty task', [' \n'], 'task'],
    ['a task that is too long', ['x'.repeat(10_001)], 'task'],
    ['an empty check', ['x', '--check', ''], 'check'],
    ['a timeout that is no duration', ['x', '--check-timeout', 'soon'], 'check-timeout'],
    ['a budget of nothing', ['x', ...SCRIPTED, '--budget', '0'], 'budget'],
    ['dollars for a client without prices', ['x', '--agent', 'codex', '--budget', '5'], 'budget'],
    ['a branch that git refuses', ['x', '--branch', 'a..b'], 'branch'],
    ['a model that is an option', ['x', '--model=-x'], 'model'],
    ['an empty approver', ['x', '--approver', ''], 'approver'],
    ['a missing program', ['x', '--program', 'none'], 'program'],
  ])('%s', async (_, args, field) => {
    expect(await earlyRefusal(['do', ...args])).toMatchObject({ exitCode: 2, type: 'Usage', field });
  });

  it('a folder outside a repository, a base that is not pushed, and a repository without a remote', async () => {
    const outside = await earlyRefusal(TASK, { cwd: join(root, 'home') });
    gitIn(shop.checkout, 'branch', 'draft');
    const unpushed = await earlyRefusal([...TASK, '--base', 'draft']);
    gitIn(shop.checkout, 'remote', 'remove', 'origin');

    expect([outside, unpushed, await earlyRefusal(TASK)]).toMatchObject(
      ['git init', 'git push -u origin draft', 'git remote add'].map((fix) => ({
        type: 'GitError',
        message: expect.stringContaining(fix),
      })),
    );
  });

  it('a machine without a client or without its login', async () => {
    const claude = '[ "$1" = --version ] && echo 2.1.349';

    const none = await earlyRefusal(['do', 'x'], { env: { PATH: pathWith() } });
    const loggedOut = await earlyRefusal(['do', 'x'], { env: { PATH: pathWith({ claude }) } });

    expect(none).toMatchObject({ type: 'NoClient', hint: expect.stringContaining('npm install') });
    expect(loggedOut).toMatchObject({ type: 'NoClient', message: expect.stringContaining('not logged in') });
  });

  it.runIf(process.platform === 'linux')('a missing sandbox without a confirmation', async () => {
    expect(await earlyRefusal(['do', 'x', '--program', SCRIPTED_AGENT], { env: { PATH: pathWith() } })).toMatchObject({
      type: 'NoSandbox',
      message: expect.stringMatching(/bubblewrap.*approve its own work/s),
      hint: expect.stringContaining('--no-sandbox'),
    });
  });
});

describe('the background server', () => {
  it('is named if it lacks a key or the client, and has both after the advised restart', async () => {
    await mandate([...TASK, '--detach']);
    const { pid } = JSON.parse(readFileSync(join(root, 'data', 'dev.json'), 'utf8')) as { pid: number };
    const claude = `[ "$1" = auth ] && exit
[ "$1" = --version ] && echo 2.1.349 && exit
echo "$ANTHROPIC_API_KEY" > ${root}/key
exec node ${SCRIPTED_AGENT} "$@"`;
    const env = { ANTHROPIC_API_KEY: 'of-this-shell', PATH: pathWith({ claude }) + delimiter + process.env['PATH'] };
    const task = ['do', 'fix the cart', '--no-sandbox', '--no-plan'];
    const pipeline = join(root, 'pipeline.yaml');
    const agent = { id: 'a', command: ['true'], objective: 'x', environment: ['ANTHROPIC_API_KEY'] };
    writeFileSync(pipeline, JSON.stringify({ name: 'p', stages: [{ kind: 'agent', name: 's', agent }] }));

    const refusals = [await refusal(task, { env }), await refusal(['run', pipeline], { env })];
    await runHosted(['dev', '--stop'], shell());
    const repeated = await mandate(task, { env, input: 'approve\n' });

    const named = new RegExp(`lacks ANTHROPIC_API_KEY.*background.*process ${pid}.*mandate dev --stop`);
    for (const each of refusals) expect(JSON.stringify(each)).toMatch(named);
    expect(repeated).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(/^Claude Code, from/m) });
    expect(readFileSync(join(root, 'key'), 'utf8')).toBe('of-this-shell\n');
  });

  it('reports why it could not start', async () => {
    const refused = await refusal(TASK, { env: { MANDATE_SMTP_URL: 'smtp://127.0.0.1:1' } });

    expect(refused).toMatchObject({ type: 'NoServer', message: expect.stringContaining('MANDATE_MAIL_FROM') });
  });
});
