import { deserialize, serialize } from 'node:v8';
import { Command, interrupt, MemorySaver, MessagesAnnotation, StateGraph } from '@langchain/langgraph';
import { ChatOpenAI } from '@langchain/openai';
import { createAgent, tool } from 'langchain';
import { getActionId, govern } from 'mandate/tools';
import { aborting, options, pay, provider, readState, Refund, report, saveState, scenario } from './shop.mts';

const about = { name: 'refund', description: 'Refunds an order.', schema: Refund };
// The session is the thread.
const settings = { ...options, session: undefined, pause: scenario.pause && interrupt };
const refund = govern(
  tool((input, config) => pay(input, getActionId(config)), about),
  settings,
);
const streaming = govern(
  tool(async function* (input, config) {
    yield { refunded: 0 };
    return pay(input, getActionId(config));
  }, about),
  settings,
);
const checkpointer = new MemorySaver();
if (scenario.resume) Object.assign(checkpointer, deserialize(Buffer.from(readState(), 'base64')));
const config = { configurable: { thread_id: scenario.session }, signal: aborting.signal };
const messages = [{ role: 'user', content: 'Refund.' }];

await report(async () => {
  const parts: unknown[] = [];
  const result = await (scenario.variant === 'node' ? runNode() : runAgent(parts));
  const isPaused = '__interrupt__' in result;
  const { storage, writes } = checkpointer;
  if (isPaused) saveState(serialize({ storage, writes }).toString('base64'));
  return { isPaused, parts };
});

function runAgent(parts: unknown[]): Promise<object> {
  const model = new ChatOpenAI({ model: 'scripted', apiKey: provider.apiKey, configuration: provider });
  const agent = createAgent({ model, tools: [scenario.variant === 'stream' ? streaming : refund], checkpointer });
  const callbacks = [{ handleToolEvent: (event: unknown) => void parts.push(event) }];
  return agent.invoke(scenario.resume ? new Command({ resume: true }) : { messages }, { ...config, callbacks });
}

/** A node that refunds, fails once, is retried, and then interrupts for another reason. */
function runNode(): Promise<object> {
  let tries = 0;
  const retryPolicy = { maxAttempts: 2, initialInterval: 10, logWarning: false };
  const node = async (): Promise<object> => {
    await refund.invoke({ order: 'A-1', amount: 250 });
    if (!scenario.resume && (tries += 1) === 1) throw new Error('The mail server is down.');
    interrupt('Send a mail?');
    return {};
  };
  return new StateGraph(MessagesAnnotation)
    .addNode('pay', node, { retryPolicy })
    .addEdge('__start__', 'pay')
    .compile({ checkpointer })
    .invoke(scenario.resume ? new Command({ resume: true }) : { messages }, config);
}
