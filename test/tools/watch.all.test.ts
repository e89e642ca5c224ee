import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { execa } from 'execa';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { flushReports, govern } from '../../packages/tools/index.ts';
import { CallWorld } from '../support/call-world.ts';
import { catchWarnings, createToolHelpers, startServer, type Input } from './support.ts';

const PACKAGES = fileURLToPath(new URL('../../packages', import.meta.url));
const RULES = `
approvers: [ana]
deny: [{ tool: cancel, when: context.status != "pending" }]
allow: [{ tool: cancel, when: input.total <= 100 }, { tool: ping }]
`;

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterEach(() => flushReports());
afterAll(() => world.stop());

const { access, aTool, startProxy } = createToolHelpers(() => world);

/** Returns an address of Mandate, and the reports that arrive there with their answers. */
async function listen(): Promise<{ url: string; reports: Input[] }> {
  const reports: Input[] = [];
  const url = await startProxy((_, body, answer) => {
    reports.push({ ...(JSON.parse(body) as Input), ...(JSON.parse(answer) as Input) });
    return false;
  });
  return { url, reports };
}

it('executes what the rules would deny, ask about or not repeat, and reports it in order', async () => {
  const { url, reports } = await listen();
  const { call, spy } = aTool('cancel', { url, watch: true, context: ({ status }) => ({ status }) });
  const small = { status: 'pending', total: 1 };
  for (const input of [small, small, { ...small, total: 250 }, { ...small, status: 'shipped' }]) await call(input);
  await flushReports();

  expect(spy).toHaveBeenCalledTimes(4);
  expect(reports.map(({ would }) => would)).toEqual(['allow', 'repeat', 'ask', 'deny']);
  expect(await world.client.inbox()).toEqual([]);
});

it('reports the arguments and facts from before the tool changed them', async () => {
  const [{ url, reports }, order] = [await listen(), { status: 'pending' }];
  const context = async () => Promise.resolve(order);
  const { call } = aTool('cancel', { url, watch: true, context }, (input) => {
    [input['total'], order.status] = [0, 'cancelled'];
    return order;
  });

  expect(await call({ total: 1 })).toBe(order);
  await flushReports();
  expect(reports).toMatchObject([{ input: { total: 1 }, context: { status: 'pending' }, would: 'allow' }]);
});

it('reports the key, and executes a call whose key is missing', async () => {
  const [{ url, reports }, warnings] = [await listen(), catchWarnings()];
  const { call, spy } = aTool('ping', { url, watch: true, key: ({ order }) => order as string });
  for (const input of [{ order: 'W-1' }, {}]) await call(input);
  await flushReports();

  expect(spy).toHaveBeenCalledTimes(2);
  expect(reports).toMatchObject([{ key: 'W-1' }]);
  expect(warnings).toEqual([expect.stringContaining('not recorded: the key of ping is undefined')]);
});

it('passes on the very error, and reports what it proves', async () => {
  const { url, reports } = await listen();
  const nothingHappened = ({ message }: Error): boolean => message === 'refused';
  const { call, spy } = aTool('ping', { url, watch: true, nothingHappened });
  for (const error of [new Error('refused'), Object.create(null) as unknown]) {
    spy.mockRejectedValueOnce(error);
    await expect(call({})).rejects.toBe(error);
  }
  await flushReports();

  expect(reports).toMatchObject([{ outcome: 'failed', error: 'refused' }, { outcome: 'unknown' }]);
});

it('keeps a stream, also one that a tool of the AI SDK returns', async () => {
  const { url, reports } = await listen();
  async function* ping(): AsyncGenerator<number, string> {
    yield 1;
    return 'end';
  }
  const options = { ...access(), url, watch: true, context: async () => ({}) };
  const { execute } = govern({ ping: { inputSchema: {}, execute: () => ping() } }, options).ping;

  for (const parts of [govern(ping, options)({}), execute()])
    expect([await parts.next(), await parts.next()]).toMatchObject([{ value: 1 }, { value: 'end', done: true }]);
  await flushReports();
  expect(reports).toMatchObject([{ outcome: 'happened' }, { outcome: 'happened' }]);
});

it('records a call once if the answer to its report is lost', async () => {
  catchWarnings();
  const answers: string[] = [];
  const url = await startProxy((_path, _body, answer) => answers.push(answer) === 1);
  await aTool('ping', { url, watch: true }).call({});
  await flushReports();
  await flushReports();

  expect(answers).toEqual([answers[0], answers[0]]);
});

const fail = (): never => {
  throw new Error('The database is down.');
};

it.each<[string, object, Input]>([
  ['a look-up that throws', { context: fail }, {}],
  ['a look-up that rejects', { context: async () => fail() }, {}],
  ['10 MB of facts', { context: { text: 'x'.repeat(10_000_000) } }, {}],
  ['a key that throws', { key: () => JSON.parse('') as string }, {}],
  ['no session', { session: undefined }, {}],
  ['no address', { url: '' }, {}],
  ['a wrong agent key', { agentKey: 'mdk_wrong' }, {}],
  ['arguments that are no JSON', {}, { amount: 1n }],
])('keeps %s from the agent', async (_, options, input) => {
  catchWarnings();

  expect(await aTool('ping', { ...options, watch: true }).call(input)).toBe('ok');
});

it('leaves a tool that it cannot watch as it is, and says so', () => {
  const [warnings, ask] = [catchWarnings(), { description: 'Asks the user.', inputSchema: {} }];

  expect(govern({ ask }, { watch: true }).ask).toBe(ask);
  expect(warnings).toEqual([expect.stringContaining('not watched')]);
});

const NODE_PROGRAM = `
import { govern } from './tools.mjs';
const context = ({ n }) => (n === 1 ? new Promise(() => {}) : {});
const ping = govern(({ n }) => n, { name: 'ping', session: crypto.randomUUID(), watch: true, context, ...JSON.parse(process.argv[2]) });
console.log(await ping({ n: 1 }), await ping({ n: 2 }));
`;
const PYTHON_PROGRAM = `
import json, sys, threading, uuid
from mandate_tools import govern
context = lambda arguments: threading.Event().wait() if arguments["n"] == 1 else {}
seconds = json.loads(sys.argv[1]).get("retrySeconds", 20)
ping = govern(name="ping", session=uuid.uuid4(), watch=True, context=context, retry_seconds=seconds)(lambda n: n)
print(ping(1), ping(2))
`;

describe.each([
  [process.execPath, 'agent.mjs', NODE_PROGRAM],
  ['python3', 'agent.py', PYTHON_PROGRAM],
])('a short program with a look-up that hangs (%#)', (program, file, source) => {
  function run(url: string, options: object = {}) {
    const cwd = mkdtempSync(join(tmpdir(), 'watched-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    buildSync({
      entryPoints: [join(PACKAGES, 'tools', 'index.ts')],
      outfile: join(cwd, 'tools.mjs'),
      bundle: true,
      format: 'esm',
    });
    writeFileSync(join(cwd, file), source);
    const env = {
      MANDATE_URL: url,
      MANDATE_AGENT_KEY: world.key,
      PYTHONPATH: `${PACKAGES}/python`,
      PYTHONDONTWRITEBYTECODE: '1',
    };
    return execa(program, [file, JSON.stringify(options)], { cwd, env });
  }

  it('delivers its reports', async () => {
    const { url, reports } = await listen();

    expect(await run(url, { retrySeconds: 200 })).toMatchObject({ stdout: '1 2' });
    expect(reports).toMatchObject([{ input: { n: 1 }, contextFailed: true, would: 'fail' }, { would: 'allow' }]);
  });

  it('ends without its retries if Mandate is away, and says so once', async () => {
    const url = await startServer(({ socket }) => void socket.destroy());
    const { stdout, stderr } = await run(url, { retrySeconds: 86_400 });

    expect(stdout).toBe('1 2');
    expect(stderr.match(/not confirmed.*isn't responding.*To fix it/g)).toHaveLength(1);
  });
});
