import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createMandate } from '../src/client.ts';
import type { DecisionLine } from '../src/contract/agent/protocol.ts';
import { BARE_TASK_QUEUE, type BareInput } from './bare-messages.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { figureOfTimes, type Figure, type Times } from './figure.ts';
import { repeatMeasurement } from './repeat-measurement.ts';
import { BODY } from './variant.ts';

const PROGRAM = fileURLToPath(new URL('./proposing-agent.mjs', import.meta.url));
// The action's workflow ends after the agent has its answer, and would delay the next sample.
const BETWEEN_MS = 50;

/**
 * From a proposal that needs no approval to its outcome, timed by the agent's program. The bare workflow has one
 * activity, and is timed from its start to its result. A stage allows 200 proposals, including the warm-up.
 */
export async function measureAllowed(
  environment: BenchEnvironment,
  { warmUp, samples }: { readonly warmUp: number; readonly samples: number },
): Promise<Figure> {
  const { client, receiver } = environment;
  const agent = await startAgent(environment);
  let count = 0;
  const timeBoth = async (): Promise<Times> => {
    const id = `allowed-${++count}`;
    // Different texts, because a detector withholds repeated actions.
    const body = { ...BODY, text: `${BODY.text} This is note ${count}.` };
    const began = performance.now();
    await client.workflow.execute('bareAllowed', {
      taskQueue: BARE_TASK_QUEUE,
      workflowId: `bare/${id}`,
      args: [{ id, url: receiver.url, body } satisfies BareInput],
    });
    const bare = performance.now() - began;
    await sleep(BETWEEN_MS);
    const mandate = await agent.propose(id, body);
    await sleep(BETWEEN_MS);
    return { bare, mandate };
  };
  try {
    await repeatMeasurement(warmUp, timeBoth);
    const times = await repeatMeasurement(samples, timeBoth);
    return figureOfTimes('allowed action, as its agent waits for it, p50', times, 0.5, { atMost: 3.5 });
  } finally {
    agent.end();
  }
}

interface Agent {
  /** Returns how long the agent waited, in milliseconds. */
  propose(id: string, body: unknown): Promise<number>;
  end(): void;
}

async function startAgent({ client, receiver }: BenchEnvironment): Promise<Agent> {
  const server = createServer({ noDelay: true }).listen(0, '127.0.0.1').unref();
  await once(server, 'listening');
  const connected = once(server, 'connection', { signal: AbortSignal.timeout(60_000) });
  const command = [process.execPath, PROGRAM, String((server.address() as AddressInfo).port), receiver.url];
  await createMandate(client).start({
    requester: 'bench',
    pipeline: {
      name: 'allowed',
      stages: [
        {
          kind: 'agent',
          name: 'work',
          agent: { id: 'proposer', adapter: 'command', command, objective: 'Send notes.' },
          actions: [{ kind: 'webhook', approval: 'none' }],
        },
      ],
    },
  });
  const [socket] = (await connected) as [Socket];
  server.close();
  const answers = createInterface({ input: socket })[Symbol.asyncIterator]();
  return {
    async propose(id, body) {
      socket.write(`${JSON.stringify({ id, body })}\n`);
      const answer = await answers.next();
      if (answer.done === true) throw new Error(`The agent ended before proposal ${id} had an outcome.`);
      const { ms, decision } = JSON.parse(answer.value) as { ms: number; decision: DecisionLine };
      if (decision.outcome !== 'completed') throw new Error(`Proposal ${id} did not complete: ${answer.value}`);
      return ms;
    },
    end: () => void socket.end(),
  };
}
