import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { listCodeBlocks } from '../../docs/code-blocks.ts';

export const REFUND_RULES = `
version: 2
extends: built-in
allow:
  - { tool: refund, when: input.amount > 0 && input.amount <= 100 }
ask:
  - { tool: refund, approvers: [lea], editable: [amount] }
deny:
  - { tool: refund, when: context.order.customer != context.customer, because: it is another customer's order }
`;

const RESPONSE = listCodeBlocks('docs/reference/govern.md', 'ts').find((code) => code.includes('toUIMessageStream'));

const AGENT = `
import { CallError, govern, runApproved } from 'mandate-tools';

function toolsOf(session) {
  const { customer } = chats.get(session);
  const context = async ({ order }) => ({ customer, order: await shop.findOrder(order) });
  return govern({ refund }, { session, context, later: true });
}

function reply(chatId, messages) {
  const result = streamText({ model, messages, tools: toolsOf(chatId), stopWhen: stepCountIs(5) });
  ${RESPONSE}
}

await runApproved({ tools: toolsOf, onOutcome }).catch(console.error);
`;

/** Orders that start with A belong to the customer of the chat. */
const SHOP = `
import { writeSync } from 'node:fs';
import { jsonSchema, stepCountIs, streamText, tool } from 'ai6';
import { createOpenAICompatible } from 'ai6-openai-compatible';

const { CHAT: chatId, MODEL_URL, CRASH } = process.env;
const print = (event) => writeSync(1, JSON.stringify(event) + '\\n');
const crashAt = (moment) => CRASH === moment && process.kill(process.pid, 'SIGKILL');

const model = createOpenAICompatible({ name: 'scripted', baseURL: MODEL_URL + '/v1' })('scripted');
const shop = { findOrder: (id) => ({ customer: id.startsWith('A') ? 'mia' : 'ben' }) };
const chats = { get: () => ({ customer: 'mia' }) };
const onOutcome = ({ message }) => print({ news: message });
const refund = tool({
  inputSchema: jsonSchema({ type: 'object' }),
  execute(input) {
    print({ paid: input });
    crashAt('payment');
    return 'The refund is paid.';
  },
});

// The timer's process has no chat.
if (MODEL_URL !== undefined) {
  const events = await reply(chatId, [{ role: 'user', content: 'Refund my order.' }]).text();
  crashAt('answer');
  print({ read: events.split('\\n').find((line) => line.includes('"tool-output-')) });
}
`;

/** Writes the chat as a program. `alias` selects another version of the AI SDK than 6. */
export async function buildRefundChat(outfile: string, alias: Readonly<Record<string, string>> = {}): Promise<void> {
  await build({
    stdin: { contents: SHOP + AGENT, loader: 'ts', resolveDir: '.' },
    alias: { ...alias, 'mandate-tools': fileURLToPath(new URL('../../../packages/tools/index.ts', import.meta.url)) },
    packages: 'external',
    bundle: true,
    format: 'esm',
    platform: 'node',
    outfile,
  });
}
