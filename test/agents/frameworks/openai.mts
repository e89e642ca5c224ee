import { Agent, OpenAIProvider, Runner, RunState, tool } from '@openai/agents';
import { getActionId, govern } from 'mandate/tools';
import { z } from 'zod';
import { aborting, options, pay, provider, readState, Receipt, Refund, report, saveState, scenario } from './shop.mts';

const about = { name: 'refund', description: 'Refunds an order.', parameters: Refund };
const refund =
  scenario.variant === 'output-schema'
    ? tool(
        govern(
          { ...about, outputSchema: Receipt, execute: (input, _, details) => pay(input, getActionId(details)) },
          options,
        ),
      )
    : tool(govern({ ...about, execute: (input, _, details) => pay(input, getActionId(details)) }, options));
const support = new Agent({ name: 'support', model: 'scripted', tools: [refund] });
const helper = tool({
  name: 'agent_helper',
  description: 'Refunds orders.',
  parameters: z.object({ prompt: z.string() }),
  execute: async ({ prompt }): Promise<string> => (await runner.run(support, prompt)).finalOutput ?? '',
});
const agent =
  scenario.variant === 'delegate' ? new Agent({ name: 'lead', model: 'scripted', tools: [helper] }) : support;
const useResponses = scenario.variant === 'output-schema';
const runner = new Runner({ modelProvider: new OpenAIProvider({ ...provider, useResponses }), tracingDisabled: true });

await report(async () => {
  const state = scenario.resume ? await RunState.fromString(agent, readState()) : undefined;
  for (const each of state?.getInterruptions() ?? []) state?.approve(each);
  const result = await runner.run(agent, state ?? 'Refund.', { signal: aborting.signal, stream: true });
  for await (const _ of result);
  await result.completed;
  const isPaused = result.interruptions.length > 0;
  if (isPaused) saveState(result.state.toString());
  return { isPaused };
});
