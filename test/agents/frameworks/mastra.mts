import { Agent } from '@mastra/core/agent';
import { Mastra } from '@mastra/core/mastra';
import { MockMemory } from '@mastra/core/memory';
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
const delegating = {
  id: 'supervisor',
  name: 'supervisor',
  instructions: 'Delegate.',
  model: createOpenAICompatible(provider)('scripted'),
  agents: { helper: support },
};
const supervisor = new Agent(delegating);
const storage = new LibSQLStore({ id: 'runs', url: 'file:runs.db' });
const agent = chooseAgent();
// Both end like those of a sub-agent, but the resource doesn't name this agent.
const memory = { thread: scenario.session, resource: 'customer-ada' };

function chooseAgent(): Agent {
  if (scenario.variant === 'unregistered') return new Agent({ ...delegating, memory: new MockMemory() });
  if (scenario.variant === 'no-memory') return supervisor;
  const mastra = new Mastra({ agents: { support, supervisor }, logger: false, storage });
  return mastra.getAgent(scenario.variant === 'delegate' ? 'supervisor' : 'support');
}

await report(async () => {
  const result = scenario.resume
    ? await agent.resumeGenerate({}, { runId: readState(), memory })
    : await agent.generate('Refund.', { abortSignal: aborting.signal, memory });
  const isPaused = result.finishReason === 'suspended';
  if (isPaused) saveState(result.runId ?? '');
  return { isPaused };
});
