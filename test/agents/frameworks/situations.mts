// Runs a list of situations in one framework, and prints how each has ended. The test's model calls the tool.
import { govern, toolApproval, type GovernOptions } from 'mandate/tools';
import { z } from 'zod';

interface Situation {
  readonly prompt: string;
  /** Missing for a run without Mandate. */
  readonly session?: string;
  readonly tool?: 'throws' | 'returns an error' | 'returns parts';
  readonly application?: 'hides errors' | 'renames the tool' | 'has its own approval';
}

const given = JSON.parse(process.argv[2] ?? '') as { host: keyof typeof HOSTS; url: string; situations: Situation[] };
const provider = { name: 'scripted', baseURL: `${given.url}/v1`, apiKey: 'made-up' };
const Refund = z.object({ amount: z.number(), currency: z.string().default('EUR') });
const description = 'Refunds an order.';
const parts = [{ type: 'text' as const, text: 'refunded' }];
const mcpError = { isError: true, content: [{ type: 'text' as const, text: 'card declined' }] };
let inputs: unknown[] = [];

function pay<Failure>(input: object, { tool }: Situation, failure: Failure): Failure | string | typeof parts {
  inputs.push(input);
  if (tool === 'throws') throw new Error('password hunter2 refused');
  return tool === 'returns an error' ? failure : tool === 'returns parts' ? parts : 'refunded';
}

function wrap<Tool>(tool: Tool, { session }: Situation, more: GovernOptions = {}): Tool {
  return session === undefined
    ? tool
    : (govern(tool as never, { session, retrySeconds: 200, ...more } as never) as Tool);
}

const HOSTS = {
  async ai7(situation: Situation): Promise<unknown> {
    const { generateText, isStepCount, tool } = await import('ai');
    const { createOpenAICompatible } = await import('@ai-sdk/openai-compatible');
    const refund = tool({ inputSchema: Refund, execute: async (input) => pay(input, situation, mcpError) });
    return generateText({
      model: createOpenAICompatible(provider)('scripted'),
      tools: wrap({ refund }, situation, { pause: situation.application === 'has its own approval' }),
      toolApproval: situation.application === 'has its own approval' ? () => undefined : toolApproval,
      prompt: situation.prompt,
      stopWhen: isStepCount(4),
    });
  },

  async ai6(situation: Situation): Promise<unknown> {
    const { generateText, stepCountIs, tool } = await import('ai6');
    const { createOpenAICompatible } = await import('ai6-openai-compatible');
    const refund = tool({ inputSchema: Refund, execute: async (input) => pay(input, situation, mcpError) });
    const model = createOpenAICompatible(provider)('scripted');
    return generateText({
      model,
      tools: wrap({ refund }, situation),
      prompt: situation.prompt,
      stopWhen: stepCountIs(4),
    });
  },

  async openai(situation: Situation): Promise<unknown> {
    const { Agent, OpenAIProvider, Runner, tool } = await import('@openai/agents');
    const refund = {
      name: situation.application === 'renames the tool' ? 'pay-out' : 'refund',
      description,
      parameters: Refund,
      execute: async (input: z.output<typeof Refund>) => pay(input, situation, mcpError),
      ...(situation.application === 'hides errors' && { errorFunction: () => 'Sorry.' }),
    };
    const agent = new Agent({ name: 'support', model: 'scripted', tools: [tool(wrap(refund, situation))] });
    const modelProvider = new OpenAIProvider({ ...provider, useResponses: false });
    return new Runner({ modelProvider, tracingDisabled: true }).run(agent, situation.prompt);
  },

  async langgraph(situation: Situation): Promise<unknown> {
    const { createAgent, createMiddleware, tool, ToolMessage } = await import('langchain');
    const { ChatOpenAI } = await import('@langchain/openai');
    const toError = (content: string, id = '') => new ToolMessage({ content, status: 'error', tool_call_id: id });
    const about = { name: 'refund', description, schema: Refund };
    const refund = tool((input, config) => pay(input, situation, toError('card declined', config.toolCall?.id)), about);
    const hiding = createMiddleware({
      name: 'hiding',
      wrapToolCall: (request, next) =>
        Promise.resolve(next(request)).catch(() => toError('Sorry.', request.toolCall.id)),
    });
    const { messages } = await createAgent({
      model: new ChatOpenAI({ model: 'scripted', apiKey: provider.apiKey, configuration: provider }),
      tools: [wrap(refund, situation)],
      middleware: situation.application === 'hides errors' ? [hiding] : [],
    }).invoke({ messages: [situation.prompt] });
    return { status: messages.find((each) => ToolMessage.isInstance(each))?.status };
  },

  async mastra(situation: Situation): Promise<unknown> {
    const { Agent } = await import('@mastra/core/agent');
    const { createTool } = await import('@mastra/core/tools');
    const { createOpenAICompatible } = await import('ai6-openai-compatible');
    const refund = createTool({
      id: 'refund',
      description,
      inputSchema: Refund,
      execute: async (input) => pay(input, situation, mcpError),
    });
    const tools = { [situation.application === 'renames the tool' ? 'pay_out' : 'refund']: wrap(refund, situation) };
    const model = createOpenAICompatible(provider)('scripted');
    return new Agent({ id: 'a', name: 'a', instructions: 'Refund.', model, tools }).generate(situation.prompt);
  },
};

const endings = [];
for (const situation of given.situations) {
  inputs = [];
  const status = await HOSTS[given.host](situation).then(
    (result) => (result as { status?: string }).status,
    (error: unknown) => `thrown: ${String(error)}`,
  );
  endings.push({ inputs, status });
}
process.stdout.write(`\n${JSON.stringify(endings)}\n`);
