import { randomUUID } from 'node:crypto';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, vi } from 'vitest';
import { CallError, govern, type GovernOptions, type ToolContext } from '../../packages/tools/index.ts';
import type { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { until } from '../support/until.ts';

export type Input = Record<string, unknown>;
type Tool = (input: Input, context: ToolContext) => unknown;

/** Returns helpers for the Mandate of a test file. */
export function createToolHelpers(getWorld: () => CallWorld) {
  // A busy machine must not look like an absent Mandate.
  const access = () => ({ url: getWorld().url, agentKey: getWorld().key, retrySeconds: 200, session: randomUUID() });

  /** Returns a governed function in a new session. */
  function aTool(name: string, options: GovernOptions<Input> = {}, run: Tool = () => 'ok') {
    const [spy, all] = [vi.fn<Tool>(run), { ...access(), name, ...options }];
    const asked = async (): Promise<string> =>
      until(
        'the request',
        async () => (await getWorld().client.inbox({ run: `session/support/${String(all.session)}` }))[0]?.requestId,
      );
    return { call: govern((input: Input, context) => spy(input, context), all), spy, asked };
  }

  async function approve(id: string, more: object = {}): Promise<void> {
    const { client } = getWorld();
    await castVote(client, id, { by: 'ana', verdict: 'approve', ...more });
    // A busy worker applies the decision after the answer.
    await until('the approval', async () => (await client.request(id)).status === 'approved');
  }

  /** Passes requests on to Mandate, and loses the answers that `isLost` picks. */
  function startProxy(isLost: (path: string, body: string, answer: string) => boolean | Promise<boolean>) {
    return startServer((request, response) => {
      void (async () => {
        const [path, body] = [(request.url ?? '').replace('/api', ''), await text(request)];
        const answer = await getWorld().post(path, body);
        const answered = await answer.text();
        if (await isLost(path, body, answered)) response.destroy();
        else response.writeHead(answer.status).end(answered);
      })();
    });
  }

  return { access, aTool, approve, startProxy };
}

export async function errorOf(call: Promise<unknown>): Promise<CallError> {
  const error = await call.then(
    (result) => ({ result }),
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(CallError);
  return error as CallError;
}

export async function startServer(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Returns the lines that `govern` prints during this test. */
export function catchWarnings(): string[] {
  const lines: string[] = [];
  const spy = vi.spyOn(console, 'error').mockImplementation((line) => {
    if (String(line).startsWith('Mandate: ')) lines.push(String(line));
  });
  onTestFinished(() => spy.mockRestore());
  return lines;
}
