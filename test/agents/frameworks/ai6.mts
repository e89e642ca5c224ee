import { generateText, stepCountIs, tool } from 'ai6';
import type { ModelMessage } from 'ai6';
import { createOpenAICompatible } from 'ai6-openai-compatible';
import { getActionId, govern } from 'mandate/tools';
import { aborting, options, pay, provider, readState, Refund, report, saveState, scenario } from './shop.mts';

const refund = tool({ inputSchema: Refund, execute: (input, context) => pay(input, getActionId(context)) });
const messages: ModelMessage[] = scenario.resume ? JSON.parse(readState()) : [{ role: 'user', content: 'Refund.' }];

await report(async () => {
  const result = await generateText({
    model: createOpenAICompatible(provider)('scripted'),
    tools: govern({ refund }, options),
    messages,
    stopWhen: stepCountIs(3),
    abortSignal: aborting.signal,
  });
  const content = result.content.flatMap((part) =>
    part.type === 'tool-approval-request'
      ? [{ type: 'tool-approval-response', approvalId: part.approvalId, approved: true }]
      : [],
  );
  if (content.length > 0)
    saveState(JSON.stringify([...messages, ...result.response.messages, { role: 'tool', content }]));
  return { isPaused: content.length > 0 };
});
