import { Agent } from '@mastra/core/agent';
import { Mastra } from '@mastra/core/mastra';
import { createTool } from '@mastra/core/tools';
import { LibSQLStore } from '@mastra/libsql';
import { createOpenAICompatible } from 'ai6-openai-compatible';
import { getActionId, govern } from 'mandate/tools';
import { aborting, options, pay, provider, readState, Receipt, Refund, report, saveState, scenario } from './shop.mts';

const about = { id: 'refund', description: 'Refunds an order.', inputSchema: Refund };
const refund =
  scenario.variant === 'output-schema'
    ? createTool({
        ...about,
        outputSchema: Receipt,
        execute: async (input, context) => pay(input, getActionId(context)),
      })
    : createTool({ ...about, execute: async (input, context) => pay(input, getActionId(context)) });
const support = new Agent({
  id: 'support',
  name: 'support',
  instructions: 'Refund orders.',
  model: createOpenAICompatible(provider)('scripted'),
  // The session is the thread.
  tools: govern({ refund }, { ...options, session: undefined }),
});
const storage = new LibSQLStore({ id: 'runs', url: 'file:runs.db' });
const agent = new Mastra({ agents: { support }, logger: false, storage }).getAgent('support');
const memory = { thread: scenario.session, resource: 'customer' };

await report(async () => {
  const result = scenario.resume
    ? await agent.resumeGenerate({}, { runId: readState(), memory })
    : await agent.generate('Refund.', { abortSignal: aborting.signal, memory });
  const isPaused = result.finishReason === 'suspended';
  if (isPaused) saveState(result.runId ?? '');
  return { isPaused };
});
