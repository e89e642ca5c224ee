import { createOpenAICompatible } from '@ai-sdk/openai-compatible';
import { generateText, isStepCount, streamText, tool } from 'ai';
import type { ModelMessage } from 'ai';
import { getActionId, govern, toolApproval } from 'mandate/tools';
import { aborting, options, pay, provider, readState, Receipt, Refund, report, saveState, scenario } from './shop.mts';

const model = createOpenAICompatible(provider)('scripted');
const messages: ModelMessage[] = scenario.resume ? JSON.parse(readState()) : [{ role: 'user', content: 'Refund.' }];
const settings = { model, messages, stopWhen: isStepCount(3), abortSignal: aborting.signal };

await report(scenario.variant === 'stream' ? stream : generate);

async function generate() {
  const refund = tool({
    inputSchema: Refund,
    outputSchema: Receipt,
    execute: (input, context) => pay(input, getActionId(context)),
  });
  const result = await generateText({ ...settings, tools: govern({ refund }, options), toolApproval });
  const content = result.content.flatMap((part) =>
    part.type === 'tool-approval-request'
      ? [{ type: 'tool-approval-response', approvalId: part.approvalId, approved: true }]
      : [],
  );
  if (content.length > 0)
    saveState(JSON.stringify([...messages, ...result.responseMessages, { role: 'tool', content }]));
  return { isPaused: content.length > 0 };
}

async function stream() {
  const refund = tool({
    inputSchema: Refund,
    async *execute(input, context) {
      yield { refunded: 0 };
      yield pay(input, getActionId(context));
    },
  });
  const parts = [];
  for await (const part of streamText({ ...settings, tools: govern({ refund }, options) }).fullStream) {
    if (part.type === 'tool-result' && part.preliminary) parts.push(part.output);
  }
  return { isPaused: false, parts };
}
