import { randomUUID } from 'node:crypto';
import { afterAll, afterEach, beforeAll, expect, it, vi, type Mock } from 'vitest';
import { govern, type GovernOptions, type ToolContext } from '../../packages/tools/index.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { until } from '../support/until.ts';

const RULES = `
approvers: [ana]
deny: [{ tool: erase }, { tool: mail, when: 'has(input.to) && "everybody" in input.to' }]
allow: [{ tool: mail }]
ask: [{ tool: refund, editable: [amount] }]
`;

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});
afterAll(() => world.stop());

type Input = Record<string, unknown>;
type Tool = (input: Input, context: ToolContext) => unknown;

function aTool(
  name: string,
  more: GovernOptions = {},
): { call: (input: Input) => Promise<unknown>; tool: Mock<Tool>; session: string } {
  const [tool, session] = [vi.fn<Tool>(() => 'ok'), randomUUID()];
  // A busy machine must not look like an absent Mandate, or like a tool that does not report.
  const options = { url: world.url, agentKey: world.key, retrySeconds: 200, timeoutSeconds: 3_600, name, session };
  return { call: govern((input: Input, context) => tool(input, context), { ...options, ...more }), tool, session };
}

it('does not start a tool whose call is refused', async () => {
  const { call, tool } = aTool('erase');

  await expect(call({})).rejects.toMatchObject({ status: 'denied' });
  expect(tool).not.toHaveBeenCalled();
});

it('executes the edited arguments after the approval, with the id of the action', async () => {
  const { call, tool, session } = aTool('refund');
  const running = call({ order: 'A-1', amount: 250 });
  const actionId = await until(
    'the request',
    async () => (await world.client.inbox({ run: `session/support/${session}` }))[0]?.requestId,
  );
  await castVote(world.client, actionId, { by: 'ana', verdict: 'approve', edits: { amount: 200 } });

  expect(await running).toBe('ok');
  expect(tool.mock.calls).toEqual([[{ order: 'A-1', amount: 200 }, { actionId }]]);
});

it('executes the arguments that were judged, although the program reuses their object', async () => {
  const { call, tool } = aTool('mail');
  const input = { to: [''] };
  const calls = ['ana', 'ben', 'everybody'].map((name) => {
    input.to[0] = name;
    return call(input).catch((error: unknown) => error);
  });

  expect(await Promise.all(calls)).toMatchObject(['ok', 'ok', { status: 'denied' }]);
  expect(tool.mock.calls.map(([{ to }]) => String(to)).sort()).toEqual(['ana', 'ben']);
});

class Link {
  pathname = '/judged';
}

it.each([new URL('https://example.com/judged'), new Link()])(
  'does not start a tool after a change of %o',
  async (link) => {
    const { call, tool } = aTool('mail');
    const running = call({ link });
    link.pathname = '/other';

    await expect(running).rejects.toMatchObject({ status: 'failed', message: expect.stringContaining('changed') });
    expect(tool).not.toHaveBeenCalled();
  },
);

it('does not start a tool whose key is missing', async () => {
  const { call, tool } = aTool('mail', { key: () => undefined });

  await expect(call({})).rejects.toMatchObject({ status: 'invalid', message: expect.stringContaining('key of mail') });
  expect(tool).not.toHaveBeenCalled();
});

it('does not start a tool whose permission has expired on its way', async () => {
  const { call, tool } = aTool('mail');
  const send = fetch;
  vi.spyOn(globalThis, 'fetch').mockImplementationOnce(async (...request) => {
    const response = await send(...request);
    vi.setSystemTime(Date.now() + 60_000);
    return response;
  });

  await expect(call({})).rejects.toMatchObject({ status: 'failed', message: expect.stringContaining('too late') });
  expect(tool).not.toHaveBeenCalled();
  expect(await call({})).toBe('ok');
});
