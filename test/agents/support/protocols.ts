import { randomUUID } from 'node:crypto';

interface Called {
  readonly id: string;
  readonly tool: string;
  readonly input: object;
  readonly namespace?: string;
}

/** A command that the model wants to run, or the text that ends its turn. */
export type Reply =
  | (Called & {
      /** Calls in the same reply. Only for the APIs of completions and of messages. */
      readonly parallel?: readonly Called[];
    })
  | { readonly text: string };

/** What a client has sent so far in a conversation. */
export interface Conversation {
  /** Requests without tools are for titles and summaries. */
  readonly hasTools: boolean;
  /** The number of replies that the model has given. */
  readonly replies: number;
  /** What the model was told about its calls, in order. */
  readonly results: readonly string[];
}

/** The streaming API of a provider of models. */
export interface Protocol {
  readonly path: RegExp;
  read(body: Body): Conversation;
  write(reply: Reply): readonly Event[];
  /** The answer to a request without streaming. */
  writeWhole?(reply: Reply): object;
}

type Body = Readonly<Record<string, unknown>>;
type Event = object | string;
type Item = Readonly<Record<string, unknown>>;

/** The tokens of each request and of each reply. */
const [IN, OUT] = [10_000, 1_000];
export const TOKENS_PER_REPLY = IN + OUT;

const items = (value: unknown): readonly Item[] => (Array.isArray(value) ? (value as Item[]) : []);
const plain = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));
const isBy = (role: string) => (item: Item) => item['role'] === role;

/** Codex. */
const responses: Protocol = {
  path: /\/responses$/,
  read({ tools, input }) {
    const given = items(input);
    return {
      hasTools: items(tools).length > 0,
      replies: given.filter((item) => item['type'] === 'function_call' || isBy('assistant')(item)).length,
      results: given.filter(({ type }) => type === 'function_call_output').map(({ output }) => plain(output)),
    };
  },
  write(reply) {
    const response = { id: `response-${Date.now()}` };
    const item =
      'text' in reply
        ? { type: 'message', role: 'assistant', id: 'text', content: [{ type: 'output_text', text: reply.text }] }
        : {
            type: 'function_call',
            call_id: reply.id,
            namespace: reply.namespace,
            name: reply.tool,
            arguments: JSON.stringify(reply.input),
          };
    const usage = { input_tokens: IN, output_tokens: OUT, total_tokens: IN + OUT };
    return [
      { type: 'response.created', response },
      { type: 'response.output_item.done', item },
      { type: 'response.completed', response: { ...response, output: [item], usage } },
    ];
  },
};

/** opencode, with a provider that is compatible with OpenAI. */
const completions: Protocol = {
  path: /\/chat\/completions$/,
  read({ tools, messages }) {
    return {
      hasTools: items(tools).length > 0,
      replies: items(messages).filter(isBy('assistant')).length,
      results: items(messages)
        .filter(isBy('tool'))
        .map(({ content }) => plain(content)),
    };
  },
  write(reply) {
    const chunk = (delta: object, reason: string | null): object => ({
      id: 'completion',
      object: 'chat.completion.chunk',
      created: 1,
      model: 'scripted',
      choices: [{ index: 0, delta, finish_reason: reason }],
      ...(reason !== null && { usage: { prompt_tokens: IN, completion_tokens: OUT, total_tokens: IN + OUT } }),
    });
    if ('text' in reply) return [chunk({ role: 'assistant', content: reply.text }, null), chunk({}, 'stop'), '[DONE]'];
    const calls = [reply, ...(reply.parallel ?? [])].map(({ id, tool, input }, index) => ({
      index,
      id,
      type: 'function',
      function: { name: tool, arguments: JSON.stringify(input) },
    }));
    return [chunk({ role: 'assistant', tool_calls: calls }, null), chunk({}, 'tool_calls'), '[DONE]'];
  },
  writeWhole(reply) {
    const [first, last] = this.write(reply) as readonly { choices: readonly Item[] }[];
    const choice = { ...last?.choices[0], delta: undefined, message: first?.choices[0]?.['delta'] };
    return { ...last, id: randomUUID(), object: 'chat.completion', choices: [choice] };
  },
};

/** Claude Code. */
const messages: Protocol = {
  path: /\/v1\/messages$/,
  read({ tools, messages: given }) {
    return {
      hasTools: items(tools).length > 0,
      replies: items(given).filter(isBy('assistant')).length,
      results: items(given)
        .flatMap(({ content }) => items(content))
        .filter(({ type }) => type === 'tool_result')
        .map(({ content }) => plain(content)),
    };
  },
  write(reply) {
    const isText = 'text' in reply;
    const blocks = isText
      ? [{ block: { type: 'text', text: '' }, delta: { type: 'text_delta', text: reply.text } }]
      : [reply, ...(reply.parallel ?? [])].map(({ id, tool, input }) => ({
          block: { type: 'tool_use', id, name: tool, input: {} },
          delta: { type: 'input_json_delta', partial_json: JSON.stringify(input) },
        }));
    const usage = { input_tokens: IN, output_tokens: OUT };
    const message = { id: `message-${Date.now()}`, type: 'message', role: 'assistant', model: 'scripted', content: [] };
    return [
      { type: 'message_start', message: { ...message, stop_reason: null, stop_sequence: null, usage } },
      ...blocks.flatMap(({ block, delta }, index) => [
        { type: 'content_block_start', index, content_block: block },
        { type: 'content_block_delta', index, delta },
        { type: 'content_block_stop', index },
      ]),
      { type: 'message_delta', delta: { stop_reason: isText ? 'end_turn' : 'tool_use', stop_sequence: null }, usage },
      { type: 'message_stop' },
    ];
  },
};

/** Gemini CLI. */
const contents: Protocol = {
  path: /:(?:streamGenerate|generate)Content$/,
  read({ tools, contents: given }) {
    return {
      hasTools: items(tools).length > 0,
      replies: items(given).filter(isBy('model')).length,
      results: items(given)
        .flatMap(({ parts }) => items(parts))
        .filter((part) => 'functionResponse' in part)
        .map((part) => plain(part['functionResponse'])),
    };
  },
  write(reply) {
    const part = 'text' in reply ? reply : { functionCall: { id: reply.id, name: reply.tool, args: reply.input } };
    const candidate = { index: 0, content: { role: 'model', parts: [part] }, finishReason: 'STOP' };
    const usageMetadata = { promptTokenCount: IN, candidatesTokenCount: OUT, totalTokenCount: IN + OUT };
    return [{ candidates: [candidate], usageMetadata }];
  },
};

export const PROTOCOLS: readonly Protocol[] = [responses, completions, messages, contents];
