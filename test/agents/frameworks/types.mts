// Compiled, never run: a governed tool has exactly the types of the original, and its options know them.
import { tool as claudeTool } from '@anthropic-ai/claude-agent-sdk';
import { createTool } from '@mastra/core/tools';
import { tool as openAiTool } from '@openai/agents';
import type { RunContext } from '@openai/agents';
import { generateText, tool as aiTool } from 'ai';
import { tool as ai6Tool } from 'ai6';
import { tool as langChainTool } from 'langchain';
import { govern } from 'mandate/tools';
import type { CallOptions } from 'mandate/tools';
import { z } from 'zod';

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
declare function typeOf<Actual>(value: Actual): {
  is<Expected>(...proof: Same<Actual, Expected> extends true ? [] : [never]): string;
};
// @ts-expect-error: the check itself can fail
typeOf(JSON.parse('')).is<number>();

const Refund = z.object({ order: z.string(), amount: z.number() });
type Refund = z.output<typeof Refund>;
const session = 'chat';
const execute = async ({ amount }: Refund) => ({ refunded: amount });
const about = { name: 'refund', description: 'Refunds an order.' };

const ai = { refund: aiTool({ inputSchema: Refund, execute }) };
typeOf(govern(ai, { session, key: (input) => typeOf(input).is<Refund>(), lookUp: () => ({ refunded: 1 }) })).is<
  typeof ai
>();
// @ts-expect-error: a look-up returns what the tool returns
govern(ai, { session, lookUp: () => 'found' });
// @ts-expect-error: the tool has no such argument
govern(ai, { session, key: ({ customer }) => customer });
interface User {
  readonly id: string;
}
declare const user: User;
govern(ai, { session, watch: true, repeatable: 'ask', context: user });
govern(ai, { session, context: async (input, { tool }) => ({ user, order: typeOf(input).is<Refund>(), tool }) });
govern(ai, { session, nothingHappened: (error) => error['status'] === 404 || error.message.startsWith('No such') });
// @ts-expect-error: facts are an object
govern(ai, { session, context: () => 'shipped' });
// @ts-expect-error: there is no such option
govern(ai, { session, wait: 3 });
const { staticToolResults } = await generateText({ model: 'scripted', prompt: '', tools: govern(ai, { session }) });
typeOf(staticToolResults[0]!.output).is<{ refunded: number }>();

const ai6 = ai6Tool({ inputSchema: Refund, execute });
typeOf(govern(ai6, { session, name: 'refund', key: (input) => typeOf(input).is<Refund>() })).is<typeof ai6>();

const openAi = openAiTool({ ...about, parameters: Refund, execute });
const governedOpenAi = openAiTool(
  govern(
    { ...about, parameters: Refund, execute: (input) => typeOf(input).is<Refund>() },
    { session, key: (input) => typeOf(input).is<Refund>() },
  ),
);
typeOf(governedOpenAi).is<typeof openAi>();
const withContext = async (input: Refund, run?: RunContext<{ user: string }>) => `${run?.context.user} ${input.order}`;
const contextual = openAiTool({ ...about, parameters: Refund, execute: withContext });
const governedContextual = openAiTool(govern({ ...about, parameters: Refund, execute: withContext }, { session }));
typeOf(governedContextual).is<typeof contextual>();

const langChain = langChainTool(execute, { ...about, schema: Refund });
typeOf(govern(langChain, { key: (input) => typeOf(input).is<Refund>() })).is<typeof langChain>();
typeOf(govern([langChain])).is<(typeof langChain)[]>();

const mastra = createTool({ id: 'refund', description: '', inputSchema: Refund, execute });
typeOf(govern(mastra, { key: (input) => typeOf(input).is<Refund>() })).is<typeof mastra>();

const claude = claudeTool('refund', '', Refund.shape, async () => ({ content: [] }));
typeOf(govern([claude], { session, key: ({ order }) => typeOf(order).is<string>() })).is<(typeof claude)[]>();

type Plain = (input: Refund, call?: CallOptions) => Promise<{ refunded: number }>;
const plain = govern(execute, { session, key: (input) => typeOf(input).is<Refund>() });
typeOf(plain).is<Plain>();
typeOf(govern({ execute, other: () => 1 }, { session }).execute).is<Plain>();
typeOf(
  govern((input: Refund, { actionId }) => ({ refunded: typeOf(actionId).is<string>().length + input.amount })),
).is<Plain>();
typeOf(await govern(() => 1, { session })()).is<number>();
declare const findRefund: (input: Refund, actionId: string) => Promise<{ refunded: number } | undefined>;
typeOf(govern((input: Refund, _) => execute(input), { session, lookUp: findRefund })).is<Plain>();
const parts = govern(async function* count(_: Refund) {
  yield 'part' as string;
});
for await (const part of parts({ order: '', amount: 1 })) typeOf(part).is<string>();
// @ts-expect-error: a plain function takes its arguments in one object
govern((order: string, amount: number) => `${order} ${amount}`, { session });
