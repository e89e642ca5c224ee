// Compiled, never run: the oldest supported frameworks accept governed tools, and the options know their types.
import { tool as langChainTool } from '@langchain/core/tools';
import { interrupt } from '@langchain/langgraph';
import { tool as openAiTool } from '@openai/agents';
import { tool as aiTool } from 'ai6';
import { getActionId, govern } from 'mandate/tools';
import { z } from 'zod';

const Refund = z.object({ order: z.string(), amount: z.number() });
const session = 'chat';
const execute = async ({ amount }: z.output<typeof Refund>) => ({ refunded: amount });
const about = { name: 'refund', description: 'Refunds an order.' };

const ai = { refund: aiTool({ inputSchema: Refund, execute }) };
govern(ai, { session, key: ({ order }) => order, lookUp: () => ({ refunded: 1 }) }) satisfies typeof ai;
// @ts-expect-error: the tool has no such argument
govern(ai, { session, key: ({ customer }) => customer });

const openAi = { ...about, parameters: Refund };
openAiTool(govern({ ...openAi, execute }, { session, key: ({ order }) => order }));
openAiTool(govern({ ...openAi, execute: ({ order }, _, details) => order + getActionId(details) }, { session }));
const governed = govern({ ...openAi, execute }, { session, later: true });
openAiTool(governed);
// @ts-expect-error: the tool has no such argument
govern({ ...openAi, execute }, { session, key: ({ customer }) => customer });

const langChain = langChainTool(execute, { ...about, schema: Refund });
govern(langChain, { pause: interrupt, key: ({ order }) => order }) satisfies typeof langChain;
// @ts-expect-error: the tool has no such argument
govern(langChain, { key: ({ customer }) => customer });
