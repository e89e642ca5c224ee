import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  flushReports,
  govern,
  NothingHappened,
  runApproved,
  runCall,
  type CallError,
  type GovernOptions,
  type LaterOutcome,
} from '../../packages/tools/index.ts';
import { startFakeMandate } from '../../packages/tools/testing/index.ts';
import { CallWorld } from '../support/call-world.ts';
import { PYTHON_SOURCE } from '../support/python.ts';
import { catchWarnings, createToolHelpers, errorOf, type Input } from './support.ts';

const RULES = `
approvers: [ana]
allow: [{ tool: "cancel_order*" }, { tool: search, irreversible: false }]
ask: [{ tool: refund, editable: [amount] }]
`;
const NOT_FOUND = [
  'Order not found',
  { status: 'not_found' },
  { success: false, message: "It's gone" },
  { error: 'No order' },
];

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

const { access, aTool, approve } = createToolHelpers(() => world);

/** Calls a tool twice, and returns what has become of the second call. */
async function repeat(run: () => unknown, options: GovernOptions<Input> = {}) {
  const { call, spy } = aTool('cancel_order', options, run);
  const getStatus = (error: unknown) => (error as CallError).status;
  await call({}).catch(getStatus);
  const status = await call({}).then(() => 'done', getStatus);
  return spy.mock.calls.length === 2 ? 'ran again' : status;
}

async function countUnknown(): Promise<number> {
  return (await world.mandate.store.requests.listStates({ openStatus: 'needs_reconciliation', limit: 500 })).length;
}

describe('a result that looks like an error', () => {
  it('reaches the caller as it is', async () => {
    const result = { status: 'error' };

    expect(await aTool('cancel_order', {}, () => result).call({})).toBe(result);
  });

  it('is quoted to a repeat, without the fields that say nothing about the failure', async () => {
    const { call } = aTool('cancel_order', {}, () => ({ success: false, message: 'Locked', margin: 0.4 }));
    await call({});
    const { status, message } = await errorOf(call({}));

    expect(status).toBe('unknown');
    expect(message).toContain('{"success":false,"message":"Locked"}');
  });

  it('stays in the process with store: false', async () => {
    const { call } = aTool('cancel_order', { store: false }, () => 'Card 4242 was declined');
    await call({});

    expect(await errorOf(call({}))).toMatchObject({ status: 'unknown', message: expect.not.stringContaining('4242') });
  });

  it("keeps the note about an approver's edit", async () => {
    const options = access();
    const running = runCall({ tool: 'refund', input: { amount: 9 } }, () => 'The receipt was not sent', options);
    await approve(await aTool('refund', options).asked(), { edits: { amount: 5 } });

    expect((await running).note).toContain('{"amount":5}');
  });

  it.each([
    ['a returned Error', new Error('Busy')],
    ['a Response with an error status', new Response('', { status: 409 })],
  ])('can be %s', async (_what, result) => {
    expect(await repeat(() => result)).toBe('unknown');
  });

  it.each([
    [['Cancelling', 'Error: busy'], 'unknown'],
    [['Error: busy', 'Cancelled'], 'done'],
  ])('is the last part of an iterator, so %j is %s', async (parts, status) => {
    const { call } = aTool('cancel_order', {}, async function* () {
      yield* parts;
    });
    for await (const part of (await call({})) as AsyncIterable<string>) expect(parts).toContain(part);

    expect((await errorOf(call({}))).status).toBe(status);
  });

  it.each<[string, unknown, object?]>([
    ['a pair', ['Error: busy', { rows: [] }], { responseFormat: 'content_and_artifact' }],
    ['a message', { lc_direct_tool_output: true, content: 'Error: busy', status: 'success' }],
    [
      'a command',
      {
        lc_direct_tool_output: true,
        lg_name: 'Command',
        update: { messages: [{ tool_call_id: 'a', content: 'Failed' }] },
      },
    ],
  ])('is found in %s of LangChain', async (_what, result, members) => {
    // The shape of a tool in LangChain.
    const tool = { name: 'cancel_order', schema: {}, invoke() {}, _call: async (_input: Input) => result, ...members };
    const governed = govern(tool, access());
    await governed._call({});

    expect((await errorOf(governed._call({}))).status).toBe('unknown');
  });

  it('is unknown to the fake too', async () => {
    const fake = await startFakeMandate();
    onTestFinished(() => fake.stop());
    fake.allow();
    await govern((_input: Input) => ({ success: false }), { name: 'refund', session: 'chat' })({});

    expect(fake.calls).toMatchObject([{ status: 'unknown' }]);
  });

  it('is settled by lookUp', async () => {
    const { call } = aTool('cancel_order', { lookUp: () => ({ id: 7 }) }, () => 'Error: busy');

    expect(await call({})).toEqual({ id: 7 });
  });

  it('is no finding of lookUp', async () => {
    const lookUp = () => ({ error: 'No such payment' });

    expect(await repeat(() => Promise.reject(new Error('Busy')), { lookUp })).toBe('unknown');
  });

  it('is an unknown outcome of runApproved', async () => {
    const options = { ...access(), later: true };
    const tools = govern({ refund: (_input: Input) => 'Error: the bank is unreachable' }, options);
    await approve((await errorOf(tools.refund({ amount: 9 }))).actionId ?? '');
    const outcomes: LaterOutcome[] = [];
    const { url, agentKey } = options;
    await runApproved({ url, agentKey, tools, onOutcome: (outcome) => void outcomes.push(outcome) });

    expect(outcomes).toMatchObject([{ status: 'unknown', error: 'Error: the bank is unreachable' }]);
  });
});

describe('the message of a later call that had no effect', () => {
  async function readMessage(run: () => unknown): Promise<string | undefined> {
    const options = { ...access(), later: true, nothingHappened: () => true };
    const tools = govern({ refund: (_input: Input) => run() }, options);
    const { actionId = '' } = await errorOf(tools.refund({ amount: 9 }));
    await approve(actionId);
    const { url, agentKey } = options;
    const { delivered } = await runApproved({ url, agentKey, tools, onOutcome: () => undefined });
    return delivered.find((each) => each.actionId === actionId)?.message;
  }

  it('quotes an error that the tool has returned', async () => {
    expect(await readMessage(() => 'Order not found')).toMatch(/had no effect.* Result: Order not found$/);
  });

  it('leaves out an error that the tool has thrown', async () => {
    const message = await readMessage(() => Promise.reject(new Error('Order not found')));

    expect(message).toContain('had no effect');
    expect(message).not.toContain('Order not found');
  });
});

describe('ordinary work', () => {
  it('tells the developer once about a tool, even if its results differ', async () => {
    const warnings = catchWarnings();
    const { call } = aTool('cancel_order_once', {}, () => `Order ${crypto.randomUUID()} not found`);
    await call({ order: 1 });
    await call({ order: 2 });

    expect(warnings).toEqual([expect.stringContaining('nothingHappened: (error) => error.message === "Order ')]);
  });

  it('prints no result with store: false', async () => {
    const warnings = catchWarnings();
    await aTool('cancel_order_unstored', { store: false }, () => 'Card 4242 was declined').call({});

    expect(warnings).toEqual([expect.not.stringContaining('4242')]);
  });

  it('suggests no line for a timeout, which it could not clear', async () => {
    const warnings = catchWarnings();
    await aTool('cancel_order_slow', {}, () => 'Gateway Timeout').call({});

    expect(warnings).toEqual([expect.not.stringContaining('nothingHappened')]);
  });

  it.each(NOT_FOUND)('leaves an operator nothing to do after %j with the suggested line', async (result) => {
    const warnings = catchWarnings();
    await aTool(`cancel_order_${NOT_FOUND.indexOf(result)}`, {}, () => result).call({});
    const [, quote = ''] = /error\.message === (".*")\. Match/.exec(warnings.join()) ?? [];
    const nothingHappened = (error: Error) => error.message === JSON.parse(quote);
    const before = await countUnknown();

    expect(await repeat(() => result, { nothingHappened })).toBe('ran again');
    expect(await countUnknown()).toBe(before);
  });

  it('gives nothingHappened the result as the cause', async () => {
    expect(await repeat(() => false, { nothingHappened: (error) => error.cause === false })).toBe('ran again');
  });

  it('leaves nothing unknown if a rule says that the tool is reversible', async () => {
    expect(await repeat(() => 'Error: the disk is full', { name: 'search' })).toBe('ran again');
  });

  it('leaves nothing unknown if the tool is only watched', async () => {
    const before = await countUnknown();
    await aTool('cancel_order', { watch: true }, () => 'Order not found').call({});
    await flushReports();

    expect(await countUnknown()).toBe(before);
  });

  it("doesn't guess for a tool that says it only reads", async () => {
    const found = { content: [{ type: 'text', text: 'Error: the disk is full' }] };
    // The shape of a tool in the Claude Agent SDK.
    const tool = { name: 'cancel_order', description: '', inputSchema: {}, handler: async (_input: Input) => found };
    const statuses = [true, false].map(async (readOnlyHint) => {
      const { handler } = govern({ ...tool, annotations: { readOnlyHint } }, access());
      await handler({});
      return 'isError' in (await handler({})) ? 'unknown' : 'done';
    });

    expect(await Promise.all(statuses)).toEqual(['done', 'unknown']);
  });
});

describe('an error that is marked as having had no effect', () => {
  const refusing = (message: string, cause?: unknown) => () => Promise.reject(new NothingHappened(message, { cause }));

  it.each([
    ['a timeout', refusing('The request timed out')],
    ['a lost connection', () => Promise.reject(new TypeError('fetch failed'))],
    ["a gateway's timeout beside the error", () => ({ ok: false, error: 'upstream', status: 504 })],
  ])('is unknown if it reports %s', async (_what, run) => {
    expect(await repeat(run, { nothingHappened: () => true })).toBe('unknown');
  });

  it.each([
    ['only names an argument', refusing('timeout must be a number')],
    ['has a connection that never opened as its cause', refusing('fetch failed', { code: 'ECONNREFUSED' })],
  ])('is believed if it %s', async (_what, run) => {
    expect(await repeat(run)).toBe('ran again');
  });
});

it('passes the tests of the Python file', async () => {
  const file = fileURLToPath(new URL('test_results.py', import.meta.url));
  const env = { PYTHONPATH: PYTHON_SOURCE, MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key };
  const { exitCode, stderr } = await execa('python3', ['-B', file], { env, reject: false });

  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: expect.stringMatching(/\nOK$/) });
});
