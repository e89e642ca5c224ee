import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { extract } from 'tar';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import type { InboxRow } from '../../src/client.ts';
import { built } from '../cli/support/built.ts';
import { HAS_TERMINAL } from '../cli/support/narrow-terminal.ts';
import { startMandate } from '../support/mandate.ts';
import { listProcessesIn } from '../support/processes.ts';
import { RUNS_REPETITIONS, selectRepetitions } from '../support/repetitions.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const EFFECTS = /^web-4711: added 2\nweb-4712: added 2\ncheckout: posted .*\n$/;
const REQUEST = /^Plan 2: .*Post a status for checkout: Back to normal.*mandate approve/ms;

interface ChatRequest {
  readonly messages: readonly { readonly role: string; readonly content: string }[];
  readonly tools: readonly { readonly function: { readonly name: string } }[];
}

let folder: string;
let project: string;

// Unpacks the project's tarballs, but borrows the other packages. test/package installs them for real.
beforeAll(async () => {
  await built();
  folder = mkdtempSync(join(tmpdir(), "ana's work "));
  project = join(folder, 'pager');
  await execa(join(ROOT, 'bin', 'mandate.js'), ['new', project, '--template', 'workflow'], { env: getOwnHome() });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  const modules = join(project, 'node_modules');
  for (const name of ['mandate', 'mandate-tools']) {
    const tarball = JSON.parse(read('package.json')).dependencies[name].replace('file:', '');
    mkdirSync(join(modules, name), { recursive: true });
    await extract({ file: join(project, tarball), cwd: join(modules, name), strip: 1 });
  }
  mkdirSync(join(modules, '.bin'));
  symlinkSync('../mandate/bin/mandate.js', join(modules, '.bin', 'mandate'));
});
beforeEach(() => {
  rmSync(join(project, '.mandate-data'), { recursive: true, force: true });
  writeFileSync(join(project, 'cloud.log'), '');
});
afterAll(() => rmSync(folder, { recursive: true }));

const getOwnHome = () => ({ XDG_DATA_HOME: join(folder, 'share') });
const read = (file: string) => readFileSync(join(project, file), 'utf8');

function edit(file: string, before: string, after: string): void {
  const original = read(file);
  expect(original).toContain(before);
  writeFileSync(join(project, file), original.replace(before, after));
  onTestFinished(() => writeFileSync(join(project, file), original));
}

/** Only a pipeline with stages can do without `replan`. */
function turnOffReplan(): void {
  const { name, title, inputs, workflow, objective, actions, approvers, approval } = parse(read('pipeline.yaml'));
  const plan = { agent: true, exact: true, approval: { ...approval, approvers: [{ id: approvers[0] }] } };
  const ruled = (actions as string[]).map((kind) => ({ kind, approval: 'rules' }));
  const stage = { kind: 'agent', name, agent: { id: name, workflow, objective }, plan, actions: ruled };
  edit('pipeline.yaml', read('pipeline.yaml'), stringify({ name, title, inputs, stages: [stage] }));
}

async function extractReleased(version: string): Promise<string> {
  const released = join(project, 'released');
  mkdirSync(released);
  onTestFinished(() => rmSync(released, { recursive: true }));
  await extract({ file: join(ROOT, 'test', 'releases', `template-${version}.tar.gz`), cwd: released });
  return released;
}

function launch([program = '', ...args]: string[], env: Record<string, string> = {}) {
  const variables = { NO_COLOR: '1', MODE: undefined, ...getOwnHome(), ...env };
  const child = execa(program, args, { cwd: project, env: variables, all: true, reject: false });
  onTestFinished(() => void child.kill());
  let printed = '';
  child.all.on('data', (part: Buffer) => (printed += part.toString()));
  async function waitFor(pattern: RegExp): Promise<string | undefined> {
    await until(pattern.source, () => pattern.test(printed) || child.exitCode !== null, 180);
    expect(printed).toMatch(pattern);
    return pattern.exec(printed)?.[1];
  }
  return { child, waitFor, type: (line: string) => child.stdin.write(`${line}\n`) };
}

const npm = (...args: string[]) => launch(['npm', ...args]).child;
const start = (env?: Record<string, string>) => launch(['npm', 'start'], env);
const stop = () => npm('exec', '--call', 'MANDATE_DATA=.mandate-data mandate dev --stop');
const waitForNoProcesses = () => until('all processes to exit', () => listProcessesIn(project).length === 0);

const DONE = ['finish', '{"text":"Done."}'];
const add = (count: number) => ['add_servers', JSON.stringify({ target: { cluster: 'web-4711' }, payload: { count } })];

/** Each step is an answer, a tool's name and arguments, or an HTTP status. `results` collects what the tools return. */
async function startModel(script: (string | string[] | number)[]) {
  const results: unknown[] = [];
  const offered = new Set<string>();
  const model = createServer((request, response) => {
    void json(request).then((body) => {
      const { messages, tools } = body as ChatRequest;
      for (const tool of tools) offered.add(tool.function.name);
      const last = messages.at(-1);
      if (last?.role === 'tool') results.push(JSON.parse(last.content));
      const step = script.shift() ?? '';
      if (typeof step === 'number') return response.writeHead(step).end();
      const call = { id: 'call', type: 'function', function: { name: step[0], arguments: step[1] } };
      const message = { role: 'assistant', ...(typeof step === 'string' ? { content: step } : { tool_calls: [call] }) };
      return response.setHeader('content-type', 'application/json').end(JSON.stringify({ choices: [{ message }] }));
    });
  });
  await once(model.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void model.close());
  const url = `http://127.0.0.1:${(model.address() as AddressInfo).port}/v1`;
  edit('mandate.yaml', 'module: ./scripted-model.mjs', `url: '${url}', name: scripted`);
  return { results, offered };
}

it('passes its type check and its tests', async () => {
  expect(await npm('run', '--silent', 'typecheck')).toMatchObject({ all: '', exitCode: 0 });
  expect(await npm('test')).toMatchObject({ all: expect.stringContaining('4 passed (4)'), exitCode: 0 });
});

it("compiles the template of 0.9.0, and a program that reads a loaded pipeline's approvers", async () => {
  const released = await extractReleased('0.9.0');
  const program = `import { loadPipeline } from 'mandate';
    const { stages } = await loadPipeline('pipeline.yaml');
    const actions = stages.flatMap((stage) => (stage.kind === 'agent' ? stage.actions : []));
    console.log(actions.map(({ approval }) => approval !== 'none' && approval.approvers));`;
  writeFileSync(join(released, 'src', 'approvers.ts'), program);

  expect(await npm('exec', '--call', 'tsc -p released')).toMatchObject({ all: '', exitCode: 0 });
});

it.each(
  selectRepetitions([
    { version: '0.7.0', turns: 2 },
    { version: '0.8.0', turns: 3 },
    { version: '0.9.0', turns: 3 },
    { version: '0.10.0', turns: 3 },
  ]),
)(
  "replays the runs of the template of $version, on that template's code and the current library",
  async ({ version, turns }) => {
    await extractReleased(version);
    const program = `import { replayHistories } from 'mandate/testing';
    const workflowsPath = 'released/src/workflows.ts';
    console.log((await replayHistories('released/test/histories', { workflowsPath })).length);`;

    const replayed = await launch([process.execPath, '--input-type=module', '--eval', program]).child;

    expect(replayed).toMatchObject({ stdout: `${turns}`, exitCode: 0 });
  },
);

it('continues on a new worker after kill -9, on its own server, and leaves no process behind', async () => {
  const others = { TEMPORAL_ADDRESS: '?', MANDATE_URL: '?', MANDATE_TOKEN: '?', MANDATE_DATA: join(folder, 'other') };
  const { child, waitFor, type } = start({ ...others, DATABASE_URL: 'mysql:shop' });
  await waitFor(/Mandate UI +http.*\nTemporal UI +http/);
  type('approve');
  await waitFor(REQUEST);

  process.kill(Number(await waitFor(/your worker \(process (\d+)/)), 'SIGKILL');
  await waitFor(/Restarted your worker/);
  type('approve');

  await waitFor(/\(pager\) completed.*I added servers and posted a status/s);
  expect(await child).toMatchObject({ exitCode: 0, all: expect.stringMatching(/\[client] Run .*: completed/) });
  expect(read('cloud.log')).toMatch(EFFECTS);
  expect(readdirSync(folder)).not.toContain('other');
  await waitForNoProcesses();
});

describe.runIf(RUNS_REPETITIONS)('the workflow template', () => {
  it('fails its replay test after a nondeterministic change, until the run is recorded again', async () => {
    edit('src/workflows.ts', 'return runToolLoop', 'await readMetrics(); return runToolLoop');

    expect(await npm('test', 'replay')).toMatchObject({ exitCode: 1, all: expect.stringMatching(/nondeterminism/i) });
    expect(await npm('run', 'record')).toMatchObject({ exitCode: 0 });
    expect(await npm('test', 'replay')).toMatchObject({ exitCode: 0 });
  });

  it('runs the same code in another namespace, with proofs and encrypted payloads', async () => {
    edit('pipeline.yaml', '{{run.requester}}', 'lea');
    const server = await startMandate({ roles: [] });
    const shared = {
      TEMPORAL_ADDRESS: server.address,
      TEMPORAL_NAMESPACE: server.namespace,
      MANDATE_PAYLOAD_KEYS: `first:${'ab'.repeat(32)}`,
    };
    const own = {
      MANDATE_DATA: server.folder,
      MANDATE_CONFIG: 'mandate.yaml',
      MANDATE_DRAFT_KEYS: `first:${'cd'.repeat(32)}`,
    };
    const asLea = { ...shared, MANDATE_TOKEN: await tokenFor(server.store, 'lea') };
    onTestFinished(async () => {
      await waitForNoProcesses();
      await server.stop();
    });
    const mandate = await built();
    await launch([mandate, 'worker'], { ...shared, ...own }).waitFor(/Worker ready/);
    launch([process.execPath, '--import=tsx', 'src/worker.ts'], shared);

    const client = launch(['npm', 'run', 'client'], { ...shared, MANDATE_TOKEN: await tokenFor(server.store, 'gus') });
    const runId = (await client.waitFor(/Started run (\S+)\./)) ?? '';
    const inbox = () => launch([mandate, 'inbox', '--json'], { ...asLea, ...own }).child;
    for (const title of ['Plan:', 'Plan 2:']) {
      const { requestId } = await until(title, async () =>
        (JSON.parse((await inbox()).stdout) as InboxRow[]).find((row) => row.title.startsWith(title)),
      );
      expect(await launch([mandate, 'approve', requestId], { ...asLea, ...own }).child).toMatchObject({ exitCode: 0 });
    }

    await client.waitFor(/: completed/);
    expect(await server.store.runs.get(runId)).toMatchObject({
      isRequesterProven: true,
      request: { requester: 'gus' },
    });
    expect(read('cloud.log')).toMatch(EFFECTS);
  });

  it('lets other terminals check its pipeline and get a new sign-in link', async () => {
    const { child, waitFor } = start();
    const line = await waitFor(/other terminals +(export .*)\n/);

    const checked = await npm('exec', '--call', `${line}; mandate check pipeline.yaml`);
    const opened = await npm('exec', '--call', `${line}; mandate open --json`);
    await stop();
    await child;

    expect(checked).toMatchObject({ exitCode: 0 });
    expect(opened.all).toContain('/sign-in#');
  });

  it('refuses a second start, and continues its run after Mandate was killed', async () => {
    const first = start();
    first.type('approve');
    await first.waitFor(REQUEST);
    expect(await start().child).toMatchObject({ exitCode: 1, all: expect.stringContaining('already running') });

    process.kill(JSON.parse(read('.mandate-data/dev.json')).pid, 'SIGKILL');
    await waitForNoProcesses();
    const second = start();
    second.type('approve');

    expect(await second.child).toMatchObject({ exitCode: 0, all: expect.not.stringContaining('[client]') });
    expect(read('cloud.log')).toMatch(EFFECTS);
  });

  it.runIf(HAS_TERMINAL)('keeps the web UIs open in a terminal until Ctrl-C', async () => {
    const { child, waitFor, type } = launch(['script', '-qec', 'stty cols 200 rows 50; exec npm start', '/dev/null']);
    await waitFor(/mandate approve/);
    type('y');
    await waitFor(REQUEST);
    type('reject because it may take longer');
    await waitFor(/\(pager\) [^\n]*rejected.*until you press Ctrl-C/s);
    expect(await fetch((await waitFor(/Temporal UI +(\S+)/)) ?? '')).toMatchObject({ status: 200 });

    child.stdin.write('\u0003');

    // A rejected plan fails the run.
    expect(await child).toMatchObject({ exitCode: 1 });
    expect(read('cloud.log')).not.toContain('Back to normal');
    await waitForNoProcesses();
  });

  it("follows the run of a client that doesn't wait, and exits with its failure", async () => {
    edit('src/client.ts', 'await mandate.result(runId)', "{ status: 'started' }");
    const { child, type } = start();

    type('reject because the plan is wrong');

    expect(await child).toMatchObject({ failed: true, all: expect.stringContaining('the plan is wrong') });
  });

  it('explains a missing credential, and a change that breaks a waiting run', async () => {
    // Between two plans, no workflow of the agent is open that a change could break.
    turnOffReplan();
    const first = start();
    first.type('approve');
    await first.waitFor(/Post a status for checkout: Back to normal.*mandate approve/s);
    await stop();
    edit('src/workflows.ts', 'return runToolLoop', 'await readMetrics(); return runToolLoop');
    edit('src/actions/post-status.ts', 'undo:', "credentials: ['BOARD_TOKEN'], undo:");

    const { child, waitFor } = start();
    const command = await waitFor(/BOARD_TOKEN isn't set.*another terminal, run: ([^\n]+)/s);
    expect(await npm('exec', '--call', command ?? '')).toMatchObject({ exitCode: 0 });

    await waitFor(/revert the change/);
    await stop();
    expect((await child).all).not.toContain('u001b');
  });

  it.each(['worker', 'client'])('shows the error of a broken %s, and stops', async (name) => {
    edit(`src/${name}.ts`, 'const ', 'misspelt(); const ');

    const { all, exitCode } = await start().child;

    expect(all).toMatch(new RegExp(`misspelt is not defined.*Your ${name} exited with code 1`, 's'));
    expect(exitCode).toBe(1);
    await waitForNoProcesses();
  });

  it('answers each mistake of a model, and keeps a denied action out of the plan', async () => {
    const script = [
      ['reboot', '{}'],
      ['add_servers', '{"target":'],
      ['add_servers', 'null'],
      ['read_metrics', ''],
      add(6),
      add(3),
      'I will add servers.',
      DONE,
    ];
    const { results } = await startModel(script);

    const { child, type } = start();
    type('approve');

    expect(await child).toMatchObject({ exitCode: 0 });
    expect(results).toMatchObject([
      { outcome: 'refused', reason: 'There is no tool named reboot.' },
      { outcome: 'refused', reason: 'The arguments must be a valid JSON object.' },
      { outcome: 'refused', reason: 'The arguments must be a valid JSON object.' },
      { service: 'checkout' },
      { outcome: 'refused', reason: expect.stringContaining('at most five servers') },
      // A warning about an invented ID would name it.
      { outcome: 'planned', message: expect.not.stringContaining('web-4711') },
    ]);
    expect(read('cloud.log')).toBe('web-4711: added 3\n');
  });

  it('lets the model clear its plan and start again', async () => {
    const script = [['read_metrics', ''], add(1), ['clear_plan', '{}'], add(3), 'I will add servers.', DONE];
    const { results, offered } = await startModel(script);

    const { child, type } = start();
    type('approve');

    expect(await child).toMatchObject({ exitCode: 0 });
    expect(offered).toContain('clear_plan');
    expect(results[2]).toMatchObject({ removed: ['Add 1 server to web-4711'] });
    expect(read('cloud.log')).toBe('web-4711: added 3\n');
  });

  it('asks about the status by itself without replan, and offers no tool to clear a plan', async () => {
    turnOffReplan();
    const post = ['post_status', JSON.stringify({ target: { service: 'checkout' }, payload: { text: 'Soon.' } })];
    const { results, offered } = await startModel([add(3), 'I will add servers.', post, DONE]);

    const { child, waitFor, type } = start();
    type('approve');
    await waitFor(/title +Post a status.*mandate approve/s);
    type('approve');

    expect(await child).toMatchObject({ exitCode: 0 });
    expect(results).toMatchObject([{ outcome: 'planned' }, { outcome: 'completed' }]);
    expect(offered).not.toContain('clear_plan');
  });

  it('plans a job of 14 actions, one at a time', async () => {
    const posts = Array.from({ length: 14 }, (_, index) => [
      'post_status',
      JSON.stringify({ target: { service: 'checkout' }, payload: { text: `Update ${index}` } }),
    ]);
    await startModel([...posts, 'I will post updates.', DONE]);

    const { child, type } = start();
    type('approve');

    expect(await child).toMatchObject({ exitCode: 0 });
    expect(read('cloud.log').match(/posted/g)).toHaveLength(14);
  });

  it("retries a model's outage and rate limit, but fails the run after a wrong key", async () => {
    await startModel([503, 429, 401]);

    const { all, exitCode } = await start().child;

    expect(all).toContain('401');
    expect(exitCode).toBe(1);
  });

  it('reports a wrong input in one line', async () => {
    edit('src/client.ts', "alert: 'Checkout is slow.'", 'alert: 17');

    const { all } = await start().child;

    expect(all.match(/\[client].*/g)).toEqual([expect.stringContaining('inputs.alert')]);
  });

  it('says how to apply an edit, unless Mandate reloads that file', async () => {
    const { child, waitFor } = start();
    await waitFor(/Started your worker/);

    edit('mandate.rules.yaml', 'cost money', 'are expensive');
    edit('pipeline.yaml', 'fix the problem', 'solve the problem');
    edit('src/actions/add-servers.ts', 'readyInMinutes: 3', 'readyInMinutes: 4');

    await waitFor(/add-servers\.ts changed\. .*Ctrl-C/);
    await stop();
    expect((await child).all).not.toMatch(/\.yaml.* changed/);
  });
});
