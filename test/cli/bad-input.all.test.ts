import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { HOOK_FOLDER, STARTING_FILE } from '../../src/integrations/hook/hook-server.ts';
import { startClosingServer, type ClosingServer } from '../support/closing-server.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

let silent: ClosingServer;
let cli: Cli;
beforeAll(async () => {
  silent = await startClosingServer();
  cli = await openCli({ MANDATE_WEBHOOK_URLS: 'https://hooks.example/' });
});
afterAll(async () => {
  await cli.remove();
  await silent.close();
});

async function aFile(name: string, text: string): Promise<string> {
  const file = join(cli.folder, name);
  await writeFile(file, text);
  return file;
}

// Each line holds the one above it ten times.
const BOMB = ['a: &a [0, 0, 0, 0, 0, 0, 0, 0, 0, 0]', ...['ab', 'bc', 'cd', 'de', 'ef', 'fg'].map(tenTimes)].join('\n');

function tenTimes([from = '', to = '']: string | readonly string[]): string {
  return `${to}: &${to} [${Array.from({ length: 10 }, () => `*${from}`).join(', ')}]`;
}

const GATE = 'kind: gate, name: ask, approval: { approvers: [{ id: ana }] }';

describe('a pipeline that cannot run', () => {
  it.each([
    [
      'an unknown field',
      `name: x\nstages:\n  - { ${GATE}, colour: red }\n`,
      '3:70: stages[0].colour: unknown field; remove the field or correct its name',
    ],
    [
      'a wrong value',
      `name: x\nstages:\n  - kind: gate\n    name: ask\n    approval:\n      approvers: [{ id: ana }]\n      priority: P9\n`,
      '7:7: stages[0].approval.priority: must be one of P0, P1, P2, P3, given "P9"; did you mean P0?',
    ],
    [
      'a missing field',
      `name: x\nstages:\n  - kind: gate\n    approval: { approvers: [{ id: ana }] }\n`,
      '3:5: stages[0].name: is missing; must be text',
    ],
    [
      'a field given twice',
      `name: x\nname: y\nstages: [{ ${GATE} }]\n`,
      '2:1: this field appears twice; merge it into the first one',
    ],
    [
      'invalid YAML',
      `name: x\nstages: [\n`,
      '3:1: Flow sequence in block collection must be sufficiently indented and end with a ] (if a value contains punctuation such as : , [ { * or !, put it in quotes)',
    ],
    [
      'a condition with an unknown name',
      `name: x\ninputs: { late: { type: boolean } }\nstages:\n  - kind: condition\n    name: if\n    if: inputs.lat\n    then: [{ ${GATE} }]\n`,
      '6:5: stages[0].if: inputs.lat is not defined; did you mean inputs.late?',
    ],
    [
      'a default with an unknown name',
      `name: x\ninputs:\n  who: { type: string, default: '{{inputs.other}}' }\nstages: [{ ${GATE} }]\n`,
      '3:24: inputs.who.default: {{inputs.other}} is not defined; available: run.id, run.requester',
    ],
    [
      'a default path that does not exist',
      `name: x\ninputs:\n  site: { type: path, default: /no/where }\nstages: [{ ${GATE} }]\n`,
      '3:23: inputs.site.default: /no/where does not exist. Set another path with --input site=PATH',
    ],
    [
      'a default list with a path that does not exist',
      `name: x\ninputs:\n  files: { type: list, entries: { type: path }, default: [/no/where] }\nstages: [{ ${GATE} }]\n`,
      '3:59: inputs.files.default[0]: /no/where does not exist. Set another path with --input files=JSON',
    ],
    [
      'an impossible quorum',
      `name: x\nstages: [{ kind: gate, name: ask, approval: { approvers: [{ id: ana }], rule: { quorum: 2 } } }]\n`,
      '2:81: stages[0].approval.rule.quorum: given 2, but the only approvers who may decide are: "ana"; add approvers, or lower the quorum',
    ],
    [
      'a condition with wrong types',
      `name: x\ninputs: { count: { type: number } }\nstages:\n  - kind: condition\n    name: if\n    if: inputs.count == "many"\n    then: [{ ${GATE} }]\n`,
      `6:5: stages[0].if: can't apply "==" to a number and a string`,
    ],
    [
      'an unknown kind of action',
      `name: x\nstages:\n  - kind: agent\n    name: tell\n    agent: { id: a, adapter: command, command: [x], objective: x }\n    actions: [{ kind: webhok, approval: none }]\n`,
      '6:17: stages[0].actions[0].kind: the kind of action must be one of deploy_publish_prevalidated_artifact, git_push, github_comment, github_pull_request, ledger_done, notify_routing_update, social_post, tool_call, webhook, given "webhok"; did you mean webhook?',
    ],
    [
      'an action that cannot be executed here',
      `name: x\nstages:\n  - kind: agent\n    name: tell\n    agent: { id: a, adapter: command, command: [x], objective: x }\n    actions: [{ kind: github_comment, approval: none }]\n`,
      '6:17: stages[0].actions[0].kind: github_comment cannot be executed, because MANDATE_GITHUB_TOKEN is not set. Set MANDATE_GITHUB_TOKEN, or remove the action rule for github_comment',
    ],
    [
      'an unknown handler',
      `name: x\nenforcement: { handler: observ }\nstages: [{ ${GATE} }]\n`,
      '2:16: enforcement.handler: unknown handler "observ"; did you mean observe?',
    ],
    [
      '5,000 stages',
      `name: x\nstages:\n${`  - { ${GATE} }\n`.repeat(5_000)}`,
      '2:1: stages: must have at most 100 entries, given 5000',
    ],
    ['an alias without an anchor', `name: *x\n`, '1:7: there is no anchor &x; quote a value that begins with *'],
    ['aliases that expand too much', BOMB, ' Excessive alias count indicates a resource exhaustion attack'],
    [
      'a second document',
      `name: x\nstages: [{ ${GATE} }]\n---\nname: y\n`,
      '3:1: the file contains a second YAML document; move the second document to its own file',
    ],
  ])('is refused with the position of %s, before anything starts', async (_, text, fault) => {
    const file = await aFile('pipeline.yaml', text);
    const { exitCode, stdout, stderr } = await cli.run(['run', file]);

    expect({ exitCode, stdout, stderr: stderr.split('\n')[0] }).toEqual({
      exitCode: 2,
      stdout: '',
      stderr: `mandate: ${file}:${fault}`,
    });
    expect(existsSync(join(cli.folder, 'temporal.db'))).toBe(false);
  });

  it('is refused as JSON with duplicate names', async () => {
    const file = await aFile('pipeline.json', '{\n  "name": "x",\n  "name": "y"\n}\n');
    const { exitCode, stderr } = await cli.run(['run', file]);

    expect({ exitCode, stderr }).toEqual({
      exitCode: 2,
      stderr: `mandate: ${file}:3:3: duplicate field "name"; use each field name only once`,
    });
  });
});

const helpOf = (command: string): string => `  Show all arguments and options with: ${command} --help`;
const RESUME_FAULT = '--resume continues a run unchanged. Remove the pipeline and all options except --as and --json.';

describe('an invalid command line', () => {
  const gate = (...more: string[]): string[] => ['run', cli.file('gate.yaml'), ...more];
  const tell = (...more: string[]): string[] => ['run', cli.file('pipeline.yaml'), ...more];

  it.each([
    [
      'a missing file',
      () => ['run', 'nowhere.yaml'],
      'nowhere.yaml: file not found. Pass a pipeline file in YAML or JSON.',
    ],
    [
      'an undeclared input',
      () => gate('--input', 'colour=red'),
      '--input colour: the input is not declared by the pipeline; declared: approver',
    ],
    ['an input that is missing', () => tell(), '--input url: the input is missing; set it with --input url=...'],
    ['an input without a value', () => gate('--input', 'approver'), '--input "approver" has no value. Use name=value.'],
    [
      'a path that does not exist',
      () => tell('-i', 'url=x', '-i', 'folder=no/where'),
      `--input folder: ${resolve('no/where')} does not exist. Correct the path.`,
    ],
    [
      'an input given twice',
      () => gate('-i', 'approver=ana', '-i', 'approver=ben'),
      '--input approver is set twice. Keep one of them.',
    ],
    [
      'an invalid number',
      () => tell('-i', 'url=x', '-i', 'count=many'),
      '--input count="many" is invalid: use a number.',
    ],
    [
      'an invalid boolean',
      () => tell('-i', 'url=x', '-i', 'urgent=yes'),
      '--input urgent="yes" is invalid: use true or false.',
    ],
    ['a blank name', () => gate('--as', ' '), '--as " " is not a user name: it must have 1 to 200 characters.'],
    [
      'an invalid run id',
      () => gate('--run-id', '../x'),
      '--run-id "../x" is invalid: use 1 to 100 letters, digits, dots, colons, hyphens or underscores.',
    ],
    [
      'an unknown phase for chaos',
      () => gate('--chaos', 'lock_lost@EXIT'),
      '--chaos "lock_lost@EXIT" is invalid: use CONDITION@PHASE. Conditions: none, token_revoked, lock_lost, state_corrupted, heartbeat_timeout, error_spike, network_delay. Phases: PREFLIGHT, PLAN, EXECUTE, VERIFY',
    ],
    [
      'no pipeline',
      () => ['run'],
      'No pipeline given. Run a pipeline file with "mandate run PIPELINE", or create a pipeline with: mandate new NAME',
    ],
    [
      'an unknown fault for a restarted run',
      () => ['run', '--from', 'publish', '--of', 'r1', '--chaos', 'rain'],
      '--chaos "rain" is invalid: use CONDITION@PHASE. Conditions: none, token_revoked, lock_lost, state_corrupted, heartbeat_timeout, error_spike, network_delay. Phases: PREFLIGHT, PLAN, EXECUTE, VERIFY',
    ],
    [
      'an invalid id for a restarted run',
      () => ['run', '--from', 'publish', '--of', 'r1', '--run-id', '../x'],
      '--run-id "../x" is invalid: use 1 to 100 letters, digits, dots, colons, hyphens or underscores.',
    ],
    [
      'a stage without its run',
      () => ['run', '--from', 'publish'],
      '--from needs an earlier run. Name it with --of, and find its ID with: mandate runs',
    ],
    ['a pipeline to resume', () => gate('--resume', 'x'), RESUME_FAULT],
    ['another mode for a run to resume', () => ['run', '--resume', 'x', '--enforcement', 'shadow'], RESUME_FAULT],
    ['another start of a run to resume', () => ['run', '--resume', 'x', '--from', 'ask', '--of', 'r1'], RESUME_FAULT],
    [
      'an unknown option',
      () => gate('--detatch'),
      `unknown option '--detatch' (Did you mean --detach?)\n${helpOf('mandate run')}`,
    ],
    [
      'an unknown option of a subcommand',
      () => ['people', 'add', 'ana', '--name', 'Ana'],
      `unknown option '--name'\n${helpOf('mandate people add')}`,
    ],
    [
      'an unknown command',
      () => ['rejct'],
      "unknown command 'rejct' (Did you mean reject?)\n  List all commands with: mandate --help --all",
    ],
    [
      'another word for a command',
      () => ['deny', 'x'],
      [
        "unknown command 'deny' (Did you mean reject?)",
        '  mandate reject REQUEST --reason TEXT  reject a request',
        '  mandate rules                         show the rules that apply here',
        '  List all commands with: mandate --help --all',
      ].join('\n'),
    ],
    [
      'the help of an unknown command',
      () => ['help', 'rejct'],
      "unknown command 'rejct' (Did you mean reject?)\n  List all commands with: mandate --help --all",
    ],
    [
      'a missing choice',
      () => ['completion'],
      `missing required argument 'shell'; use bash, zsh, fish\n${helpOf('mandate completion')}`,
    ],
    [
      'an unknown subcommand',
      () => ['standing', 'revoke', 'x'],
      `unknown command "revoke"; use list, grant, withdraw\n${helpOf('mandate standing')}`,
    ],
    [
      'a rejection without a reason',
      () => ['reject', 'x'],
      `required option '--reason <text>' not specified\n${helpOf('mandate reject')}`,
    ],
    [
      'an unknown outcome',
      () => ['reconcile', 'x', 'maybe'],
      `command-argument value 'maybe' is invalid for argument 'outcome'. Allowed choices are happened, did-not-happen.\n${helpOf('mandate reconcile')}`,
    ],
    [
      'an unknown role',
      () => ['worker', '--roles', 'worker,cook'],
      `option '--roles <list>' argument 'worker,cook' is invalid. Unknown role: cook. Use: worker, executor, agents, models, mail\n${helpOf('mandate worker')}`,
    ],
  ])('is refused for %s', async (_, args, fault) => {
    const { exitCode, stdout, stderr } = await cli.run(args());

    expect({ exitCode, stdout, stderr }).toEqual({ exitCode: 2, stdout: '', stderr: `mandate: ${fault}` });
  });

  it('is refused for missing paths in lists and objects, relative to the current folder', async () => {
    const inputs =
      '{ files: { type: list, entries: { type: path } }, site: { type: object, fields: { folder: { type: path } } } }';
    const file = await aFile('paths.yaml', `name: x\ninputs: ${inputs}\nstages: [{ ${GATE} }]\n`);
    const given = ['files=["package.json", "no/file"]', 'site={"folder": "no/where"}'];
    const { exitCode, stderr } = await cli.run(['run', file, ...given.flatMap((each) => ['--input', each])]);

    expect(exitCode).toBe(2);
    expect(stderr.split('\n')).toEqual([
      `mandate: --input files[1]: ${resolve('no/file')} does not exist. Correct the path.`,
      `mandate: --input site.folder: ${resolve('no/where')} does not exist. Correct the path.`,
    ]);
  });

  it('is refused for an unknown setting', async () => {
    const { exitCode, stderr } = await cli.run(['runs'], { env: { MANDATE_DATTA: '/tmp' } });

    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/^mandate: Unknown setting MANDATE_DATTA; known: /);
  });

  it('is reported as JSON with --json', async () => {
    const { stderr } = await cli.run(tell('--json', '-i', 'url=x', '-i', 'count=many'));

    expect(JSON.parse(stderr)).toEqual({
      error: {
        type: 'InvalidInput',
        message: '--input count="many" is invalid: use a number.',
        field: 'inputs.count',
        given: 'many',
        allowed: ['a number'],
      },
    });
  });
});

describe('an unusable data folder', () => {
  it.each([
    ['run', () => [cli.file('gate.yaml')]],
    ['dev', () => []],
    ['migrate', () => []],
  ])('is refused by %s', async (command, args) => {
    const file = await aFile('data', '');
    const { exitCode, stdout, stderr } = await cli.run([command, ...args()], { env: { MANDATE_DATA: file } });

    expect({ exitCode, stdout, stderr }).toEqual({
      exitCode: 2,
      stdout: '',
      stderr: `mandate: The data folder ${file} cannot be used: EEXIST: file already exists, mkdir '${file}'. Set MANDATE_DATA to a folder that this user can write to.`,
    });
  });

  it('is reported by doctor, as is an unusable Temporal program', async () => {
    const file = await aFile('data', '');
    const { exitCode, stdout } = await cli.run(['doctor'], { env: { MANDATE_DATA: file, TEMPORAL_CLI_PATH: file } });

    expect(exitCode).toBe(1);
    expect(stdout).toMatch(/^fail +data folder +The data folder .*: it is a file. Set MANDATE_DATA/m);
    expect(stdout).toMatch(
      /^fail +Temporal CLI +Can't use TEMPORAL_CLI_PATH .*: the program does not run with --version\./m,
    );
  });
});

describe('unusable channels', () => {
  const hook = () => ({ MANDATE_NOTIFY_WEBHOOKS: `ops http://${silent.address}/ops` });

  it.each<[string, string, () => Record<string, string>, RegExp]>([
    [
      'that are not configured',
      'approvals: { notify: [nope] }',
      () => ({}),
      /^mandate: The notification channel nope is not/,
    ],
    [
      'mail that is not configured',
      'approvals: { notify: [mail] }',
      () => ({}),
      /^mandate: The notification channel mail is/,
    ],
    [
      'fewer than are required',
      'approvals: { requireChannels: { P0: 2 } }',
      () => ({}),
      /^mandate: approvals.requireChannels: requests with priority P0 need 2 independent channels, but only 0 are configured\./,
    ],
    ['without a secret', '', hook, /^mandate: MANDATE_NOTIFY_WEBHOOKS needs MANDATE_NOTIFY_SECRET/],
  ])('are refused by dev, run and worker before anything starts: %s', async (_, text, env, fault) => {
    const config = await aFile('mandate.yaml', text);
    const data = join(cli.folder, 'unused');
    const given = { MANDATE_DATA: data, MANDATE_CONFIG: config, ...env() };

    const ended = [
      await cli.run(['dev'], { env: given }),
      await cli.run(['run', cli.file('gate.yaml')], { env: given }),
      await cli.run(['worker', '--roles', 'worker'], { env: { ...given, TEMPORAL_ADDRESS: silent.address } }),
    ];

    const [line] = ended.map(({ stderr }) => stderr);
    expect(line).toMatch(fault);
    expect(line?.split('\n')).toHaveLength(1);
    expect(ended).toMatchObject(ended.map(() => ({ exitCode: 2, stdout: '', stderr: line })));
    expect(existsSync(data)).toBe(false);
  });
});

describe("Temporal's own settings", () => {
  it.each([
    [
      'a profile that does not exist',
      ['runs'],
      { TEMPORAL_PROFILE: 'nope' },
      /TEMPORAL_PROFILE is nope, .* known: home\./,
    ],
    [
      'a profile that does not exist, to a worker',
      ['worker'],
      { TEMPORAL_PROFILE: 'nope' },
      /TEMPORAL_PROFILE is nope, but Temporal's configuration file has no such profile/,
    ],
    [
      'a file that does not exist',
      ['runs'],
      { TEMPORAL_CONFIG_FILE: '/no.toml' },
      /points to \/no\.toml, which cannot be read: ENOENT.*\. Check the path and its permissions\.$/,
    ],
    [
      'a file that is none',
      ['runs'],
      { TEMPORAL_CONFIG_FILE: fileURLToPath(import.meta.url) },
      /configuration file is invalid: Invalid TOML.*\. Correct the file\.$/,
    ],
  ])('are refused for %s', async (_, args, env: Record<string, string>, fault) => {
    const file = await aFile('temporal.toml', `[profile.home]\naddress = "${silent.address}"\n`);
    const { exitCode, stderr } = await cli.run(args, { env: { TEMPORAL_CONFIG_FILE: file, ...env } });

    expect(exitCode).toBe(2);
    expect(stderr).toMatch(fault);
    expect(stderr.split('\n')).toHaveLength(1);
  });
});

describe('a data folder without any runs', () => {
  it.each([
    ['runs'],
    ['inbox'],
    ['show', 'x'],
    ['report', 'x'],
    ['cancel', 'x'],
    ['ledger', 'verify'],
    ['run', '--resume'],
  ])('is reported as empty by %s %s', async (...args) => {
    const { exitCode, stdout, stderr } = await cli.run(args);

    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
    expect(stderr).toMatch(
      /^mandate: (No database found at|Nothing found: Mandate has never run with the data folder) /,
    );
  });

  it('asks for patience while a hook starts Mandate for the first time', async () => {
    const data = join(cli.folder, 'first-start');
    await mkdir(join(data, HOOK_FOLDER), { recursive: true });
    await writeFile(join(data, HOOK_FOLDER, STARTING_FILE), String(process.pid));

    const { exitCode, stderr } = await cli.run(['inbox'], { env: { MANDATE_DATA: data } });

    expect({ exitCode, stderr }).toEqual({ exitCode: 1, stderr: expect.stringContaining('still starting') });
  });

  it.each([['approve'], ['reject', '--reason', 'no']])('lacks the request for %s', async (...args) => {
    const { exitCode, stderr } = await cli.run([...args, 'x']);

    expect(exitCode).toBe(1);
    expect(stderr).toMatch(/^mandate: Request "x" not found: .*mandate dev --detach/s);
  });
});

describe('a production worker', () => {
  it('refuses to start on a database that was not migrated', async () => {
    const { exitCode, stderr } = await cli.run(['worker'], {
      env: { TEMPORAL_ADDRESS: silent.address },
    });

    expect(exitCode).toBe(1);
    expect(stderr).toBe('mandate: The database is not set up yet. Run: mandate migrate');
  });
});
