import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { TestContext } from 'vitest';
import { issueAgentKey } from '../../support/agent-key.ts';
import { bundleProgram } from '../../support/bundle-program.ts';
import type { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { OutageProxy, type Passing } from '../../support/outage-proxy.ts';
import { PYTHON_SOURCE } from '../../support/python.ts';
import { until, within } from '../../support/until.ts';
import type { Order } from './fixtures/agent.ts';

export const LANGUAGES = ['TypeScript', 'Python'] as const;
export const RULES = `{ version: 2, extends: built-in, allow: [{ tool: send_email, when: 'input.to != "press"' }] }`;
export const ALLOWED = { to: 'team' };
export const NEEDS_APPROVAL = { to: 'press' };
// A busy machine must not look like an outage.
export const PATIENT = { retrySeconds: 200 };

export const isOutcome = ({ path }: Passing) => path.endsWith('/outcome');
export const isGiveBack = ({ body }: Passing) => body.includes('"unstarted"');
export const isClaim = (request: Passing) => request.path === '/api/calls' && !isGiveBack(request);

interface Line {
  readonly id?: string;
  readonly sent?: string;
  readonly status?: string;
  readonly message?: string;
  readonly actionId?: string;
  readonly delivered?: readonly object[];
}

interface Setup {
  readonly url?: string;
  readonly toEnv?: (key: string) => NodeJS.ProcessEnv;
}

/** Starts an application with its own agent, which reaches Mandate through a proxy. */
export async function startApplication(
  language: (typeof LANGUAGES)[number],
  world: CallWorld,
  { onTestFinished }: TestContext,
  { url = world.url, toEnv }: Setup = {},
) {
  const agent = `agent-${randomUUID().slice(0, 8)}`;
  const run = `session/${agent}/chat`;
  const [key, proxy] = await Promise.all([issueAgentKey(world.mandate.store, agent), OutageProxy.start(url)]);
  const access = { MANDATE_URL: proxy.url, MANDATE_AGENT_KEY: key, ...toEnv?.(key) };
  const env = { PATH: process.env['PATH'], PYTHONPATH: PYTHON_SOURCE, ...access };
  const child =
    language === 'Python'
      ? spawn('python3', ['-B', fileURLToPath(new URL('fixtures/agent.py', import.meta.url))], { env })
      : spawn(process.execPath, [await bundleProgram(new URL('fixtures/agent.ts', import.meta.url))], { env });
  const [lines, log]: [Line[], string[]] = [[], []];
  createInterface(child.stdout).on('line', (line) => lines.push(JSON.parse(line) as Line));
  createInterface(child.stderr).on('line', (line) => log.push(line));
  onTestFinished(() => {
    child.kill();
    return proxy.close();
  });

  function order(given: Order): Promise<Line> {
    const id = randomUUID();
    child.stdin.write(`${JSON.stringify({ id, ...given })}\n`);
    return until(`the answer to ${given.do}`, () => lines.find((line) => line.id === id));
  }
  const call = (input: NonNullable<Order['input']>, options: Order['options'] = PATIENT) =>
    order({ do: 'call', input, options });
  const skip = (seconds: number) => order({ do: 'skip', seconds });

  return {
    proxy,
    order,
    call,
    skip,
    listSent: () => lines.flatMap(({ sent }) => sent ?? []),
    findLog: (text: string) => log.filter((line) => line.includes(text)),
    countSettled: async () => (await world.mandate.recorded(run)).filter((type) => type === 'effect.settled').length,

    /** Makes a call, and moves the application's clock past its retries as soon as it repeats a failing request. */
    async callUntilItGivesUp(isFailing: (request: Passing) => boolean, ...args: Parameters<typeof call>) {
      const before = proxy.requests.length;
      const answer = call(...args);
      await until('a retry', () => proxy.requests.slice(before).filter(isFailing).length > 1);
      await skip(PATIENT.retrySeconds);
      return answer;
    },

    async approve() {
      const { requestId } = await until('the request', async () => (await world.client.inbox({ run }))[0]);
      await castVote(world.client, requestId, { by: 'ana', verdict: 'approve' });
    },

    runApproved: () =>
      until('an outcome', async () => (await order({ do: 'runApproved', options: PATIENT })).delivered?.[0]),

    /** Lets the application end by itself. */
    async end() {
      child.stdin.end();
      await within("the application's end", once(child, 'close'));
    },
  };
}
