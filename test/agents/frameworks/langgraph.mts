import { deserialize, serialize } from 'node:v8';
import { Annotation, Command, interrupt, MemorySaver, MessagesAnnotation, StateGraph } from '@langchain/langgraph';
import { ToolNode, toolsCondition } from '@langchain/langgraph/prebuilt';
import { ChatOpenAI } from '@langchain/openai';
import { createAgent, tool, ToolMessage } from 'langchain';
import { getActionId, govern } from 'mandate/tools';
import { z } from 'zod';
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
const commanding = govern(
  tool((input, config) => {
    const content = JSON.stringify(pay(input, getActionId(config)));
    const message = new ToolMessage({ content, tool_call_id: config.toolCall?.id ?? '' });
    return new Command({ update: { paid: [input.amount], messages: [message] } });
  }, about),
  settings,
);
const model = new ChatOpenAI({ model: 'scripted', apiKey: provider.apiKey, configuration: provider });
const checkpointer = new MemorySaver();
if (scenario.resume) Object.assign(checkpointer, deserialize(Buffer.from(readState(), 'base64')));
const config = { configurable: { thread_id: scenario.session }, signal: aborting.signal };
const messages = [{ role: 'user', content: 'Refund.' }];

await report(async () => {
  const parts: unknown[] = [];
  const result = await (scenario.variant === 'node' ? runNode : scenario.variant === 'command' ? runGraph : runAgent)(
    parts,
  );
  const isPaused = '__interrupt__' in result;
  const { storage, writes } = checkpointer;
  if (isPaused) saveState(serialize({ storage, writes }).toString('base64'));
  return { isPaused, parts };
});

function runAgent(parts: unknown[]): Promise<object> {
  const support = createAgent({ model, tools: [refund] });
  const helper = tool(async ({ prompt }) => (await support.invoke({ messages: [prompt] })).messages.at(-1)?.text, {
    name: 'agent-helper',
    description: 'Refunds orders.',
    schema: z.object({ prompt: z.string() }),
  });
  const tools = [scenario.variant === 'stream' ? streaming : scenario.variant === 'delegate' ? helper : refund];
  const agent = createAgent({ model, tools, checkpointer });
  const callbacks = [{ handleToolEvent: (event: unknown) => void parts.push(event) }];
  return agent.invoke(scenario.resume ? new Command({ resume: true }) : { messages }, { ...config, callbacks });
}

/** A `ToolNode` runs all calls of a step again when one of them is resumed. */
async function runGraph(parts: unknown[]): Promise<object> {
  const paid = Annotation<number[]>({ reducer: (a, b) => [...a, ...b], default: () => [] });
  const result = await new StateGraph(Annotation.Root({ ...MessagesAnnotation.spec, paid }))
    .addNode('model', async (state) => ({ messages: [await model.bindTools([commanding]).invoke(state.messages)] }))
    .addNode('tools', new ToolNode([commanding]))
    .addEdge('__start__', 'model')
    .addConditionalEdges('model', toolsCondition)
    .addEdge('tools', 'model')
    .compile({ checkpointer })
    .invoke(scenario.resume ? new Command({ resume: true }) : { messages }, config);
  parts.push(...result.paid);
  return result;
}

/** A node that refunds 5, 5 and 250, fails once, is retried, and then interrupts for another reason. */
function runNode(): Promise<object> {
  let tries = 0;
  const retryPolicy = { maxAttempts: 2, initialInterval: 10, logWarning: false };
  const node = async (): Promise<object> => {
    for (const amount of [5, 5, 250]) await refund.invoke({ order: 'A-1', amount });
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
