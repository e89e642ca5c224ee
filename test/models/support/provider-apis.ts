// How each provider's API writes a conversation, and the rules that only it has. A broken rule throws.
import assert from 'node:assert/strict';
import type { Block, Usage } from './claude-prompt.ts';

// oxlint-disable-next-line typescript/no-explicit-any -- the bodies of five APIs
type Wire = any;

export interface Call {
  readonly id: string;
  readonly name: string;
  /** A string is sent as it is by the APIs whose arguments are JSON text. */
  readonly input: unknown;
}

export interface Thought {
  readonly text: string;
  readonly signature: string;
}

/** One message of a conversation. */
export interface Said {
  readonly role: 'user' | 'assistant' | 'tool';
  readonly text?: string;
  readonly thought?: Partial<Thought>;
  readonly calls?: readonly Call[];
  readonly results?: readonly { id: string; text: string }[];
}

export interface Sent {
  readonly tools: readonly { name: string; schema: Wire }[];
  readonly messages: readonly Said[];
  readonly system: string;
  readonly maxOutputTokens: number | undefined;
  /** Only for Claude. */
  readonly blocks?: readonly Block[];
}

export type End = 'normal' | 'cutOff' | 'refused';

export interface Written {
  readonly text: string | undefined;
  readonly thought: Thought | undefined;
  readonly calls: readonly Call[];
  readonly end: End;
  readonly usage: Usage;
}

export interface ProviderApi {
  readonly path: RegExp;
  /** The header that has to contain the key. */
  readonly keyHeader: string;
  /** The model's settings, for a server at `origin`. */
  settings(origin: string): { provider?: string; name: string; url: string };
  /** Whether a reply may come back without its reasoning. */
  readonly mayOmitThought: boolean;
  read(body: Wire): Sent;
  write(reply: Written): object;
  writeError(message: string, details?: object): object;
}

const pick = (parts: Wire[], key: string): Wire[] => parts.flatMap((part) => (key in part ? [part[key]] : []));
const ofType = (parts: Wire[], type: string): Wire[] => parts.filter((part) => part.type === type);
const toJsonText = (input: unknown) => (typeof input === 'string' ? input : JSON.stringify(input));
const joinText = (content: Wire): string => (Array.isArray(content) ? pick(content, 'text').join('') : (content ?? ''));
const listOne = <T>(value: T | undefined): T[] => (value === undefined ? [] : [value]);
const checkNotBlank = (parts: Wire[]) =>
  assert(parts.length > 0 && pick(parts, 'text').every((text) => text.trim() !== ''), 'content must not be blank');

const openai: ProviderApi = {
  path: /^\/v1\/responses$/,
  keyHeader: 'authorization',
  settings: (origin) => ({ provider: 'openai', name: 'gpt-5.6', url: `${origin}/v1` }),
  mayOmitThought: true,
  read({ tools = [], input, store, include, max_output_tokens: maxOutputTokens }) {
    assert(store === false && include.includes('reasoning.encrypted_content'), 'this account stores no items');
    for (const { strict } of tools) assert(strict === false, 'strict mode, the default, makes all arguments required');
    const messages: Wire[] = [];
    for (const item of input.filter(({ role }: Wire) => role !== 'developer')) {
      assert(item.type !== 'item_reference', 'items are not persisted');
      const isOrphan = item.type === 'function_call' && item.id !== undefined && messages.at(-1)?.thought === undefined;
      assert(!isOrphan, "an item of type 'function_call' was provided without its required 'reasoning' item");
      const role = item.role ?? (item.type === 'function_call_output' ? 'tool' : 'assistant');
      if (messages.at(-1)?.role !== role) messages.push({ role, text: '', calls: [], results: [] });
      const said = messages.at(-1);
      said.text += joinText(item.content);
      if (item.type === 'reasoning') said.thought = { text: joinText(item.summary), signature: item.encrypted_content };
      if (item.type === 'function_call')
        said.calls.push({ id: item.call_id, name: item.name, input: JSON.parse(item.arguments) });
      if (role === 'tool') said.results.push({ id: item.call_id, text: item.output });
    }
    const system = joinText(input.find(({ role }: Wire) => role === 'developer')?.content);
    const schemas = tools.map(({ name, parameters }: Wire) => ({ name, schema: parameters }));
    return { tools: schemas, messages, system, maxOutputTokens };
  },
  write: ({ text, thought, calls, end, usage }) => ({
    created_at: 1_700_000_000,
    output: [
      ...listOne(thought).map((each) => ({
        type: 'reasoning',
        id: `rs_${each.signature}`,
        summary: [{ type: 'summary_text', text: each.text }],
        encrypted_content: each.signature,
      })),
      ...listOne(text).map(() => ({
        type: 'message',
        id: `msg_${thought?.signature}`,
        role: 'assistant',
        content: [
          end === 'refused' ? { type: 'refusal', refusal: text } : { type: 'output_text', text, annotations: [] },
        ],
      })),
      ...calls.map(({ id, name, input }) => ({
        type: 'function_call',
        id: `fc_${id}`,
        call_id: id,
        name,
        arguments: toJsonText(input),
      })),
    ],
    incomplete_details: end === 'cutOff' ? { reason: 'max_output_tokens' } : null,
    usage: { input_tokens: usage.input, output_tokens: usage.output },
  }),
  writeError: (message, details) => ({ error: { message, ...details } }),
};

const anthropic: ProviderApi = {
  path: /^\/v1\/messages$/,
  keyHeader: 'x-api-key',
  settings: (origin) => ({ provider: 'anthropic', name: 'claude-fable-5-1', url: `${origin}/v1` }),
  mayOmitThought: true,
  read({ tools = [], system = [], messages, max_tokens }) {
    assert(max_tokens > 0, 'max_tokens is required');
    if (system.length > 0) checkNotBlank(system);
    const read = ({ role, content }: Wire): Said => {
      checkNotBlank(content);
      const results = ofType(content, 'tool_result');
      assert.deepEqual(content.slice(0, results.length), results, 'tool results must come first');
      return {
        role: results.length > 0 ? 'tool' : role,
        text: joinText(content),
        ...(content[0].type === 'thinking' && {
          thought: { text: content[0].thinking, signature: content[0].signature },
        }),
        calls: ofType(content, 'tool_use'),
        results: results.map((each) => ({ id: each.tool_use_id, text: each.content })),
      };
    };
    return {
      tools: tools.map(({ name, input_schema }: Wire) => ({ name, schema: input_schema })),
      messages: messages.map(read),
      system: joinText(system),
      maxOutputTokens: max_tokens,
      blocks: [...tools, ...system, ...pick(messages, 'content').flat()].map(({ cache_control, ...content }) => {
        assert([undefined, 'ephemeral'].includes(cache_control?.type), 'cache_control.type must be ephemeral');
        return { content, isMarked: cache_control !== undefined, signature: content.signature };
      }),
    };
  },
  write: ({ text, thought, calls, end, usage }) => ({
    type: 'message',
    content: [
      ...listOne(thought).map((each) => ({ type: 'thinking', thinking: each.text, signature: each.signature })),
      ...listOne(text).map(() => ({ type: 'text', text })),
      ...calls.map((call) => ({ type: 'tool_use', ...call })),
    ],
    stop_reason: { normal: calls.length > 0 ? 'tool_use' : 'end_turn', cutOff: 'max_tokens', refused: 'refusal' }[end],
    usage: {
      input_tokens: usage.input - usage.cacheRead - usage.cacheWrite,
      cache_read_input_tokens: usage.cacheRead,
      cache_creation_input_tokens: usage.cacheWrite,
      output_tokens: usage.output,
    },
  }),
  writeError: (message, details) => ({ type: 'error', error: { type: 'api_error', message, ...details } }),
};

/** Gemini's `parameters` are a subset of OpenAPI. Only `parametersJsonSchema` takes any JSON Schema. */
function checkOpenApi({ type, properties = {}, items, anyOf }: Wire): void {
  assert(typeof type === 'string' || anyOf !== undefined, 'type: missing field');
  assert(type !== 'object' || Object.keys(properties).length > 0, 'properties: should be non-empty for OBJECT type');
  for (const each of [...Object.values(properties), ...listOne(items), ...(anyOf ?? [])]) checkOpenApi(each);
}

const google: ProviderApi = {
  path: /^\/v1beta\/models\/gemini-3-pro:generateContent$/,
  keyHeader: 'x-goog-api-key',
  settings: (origin) => ({ provider: 'google', name: 'gemini-3-pro', url: `${origin}/v1beta` }),
  mayOmitThought: false,
  read({ tools = [], contents, systemInstruction, generationConfig }) {
    const declared = pick(tools, 'functionDeclarations').flat();
    assert(tools.length === 0 || declared.length > 0, 'a tool must declare a function');
    for (const { name } of declared) assert.match(name, /^[a-z_]/i);
    pick(declared, 'parameters').forEach(checkOpenApi);
    const read = ({ role, parts }: Wire, index: number): Said => {
      assert(parts.length > 0, 'parts must not be empty');
      const [calls, results] = [pick(parts, 'functionCall'), pick(parts, 'functionResponse')];
      const called = pick(contents[index - 1]?.parts ?? [], 'functionCall');
      assert.deepEqual(pick(results, 'name'), pick(called, 'name'), 'each call needs a response with its name');
      const signed = parts.find((part: Wire) => 'functionCall' in part) ?? parts.at(-1);
      return {
        role: role === 'model' ? 'assistant' : results.length > 0 ? 'tool' : role,
        text: joinText(parts.filter((part: Wire) => !part.thought)),
        thought: { text: joinText(parts.filter((part: Wire) => part.thought)), signature: signed.thoughtSignature },
        calls: calls.map(({ id, name, args }) => ({ id, name, input: args })),
        results: results.map(({ id, response }) => ({ id, text: response.content })),
      };
    };
    const schemas = declared.map(({ name, parameters, parametersJsonSchema }) => ({
      name,
      schema: parametersJsonSchema ?? parameters,
    }));
    const system = joinText(systemInstruction?.parts);
    return { tools: schemas, messages: contents.map(read), system, maxOutputTokens: generationConfig?.maxOutputTokens };
  },
  write({ text, thought, calls, end, usage }) {
    const signed = { thoughtSignature: thought?.signature };
    const parts = [
      ...listOne(thought).map((each) => ({ text: each.text, thought: true })),
      ...listOne(text).map(() => ({ text, ...(calls.length === 0 && signed) })),
      ...calls.map(({ id, name, input }, index) => ({
        functionCall: { id, name, args: input },
        ...(index === 0 && signed),
      })),
    ];
    const finishReason = { normal: 'STOP', cutOff: 'MAX_TOKENS', refused: 'SAFETY' }[end];
    return {
      candidates: [{ content: { role: 'model', ...(parts.length > 0 && { parts }) }, finishReason }],
      usageMetadata: { promptTokenCount: usage.input, candidatesTokenCount: usage.output },
    };
  },
  writeError: (message, details) => ({ error: { code: 400, status: 'FAILED', message, ...details } }),
};

/** A cache point is a block of its own, which marks the one before it. */
function readBedrockBlocks(contents: Wire[]): Block[] {
  const blocks: Block[] = [];
  for (const content of contents) {
    const last = blocks.at(-1);
    if ('cachePoint' in content) {
      assert(content.cachePoint.type === 'default', 'cachePoint.type must be default');
      assert(last !== undefined && !last.isMarked, 'a cache point must follow content');
      last.isMarked = true;
    } else blocks.push({ content, isMarked: false, signature: content.reasoningContent?.reasoningText.signature });
  }
  return blocks;
}

const bedrock: ProviderApi = {
  path: /^\/model\/[^/]+\/converse$/,
  keyHeader: 'authorization',
  settings: (url) => ({ provider: 'bedrock', name: 'us.anthropic.claude-fable-5-1', url }),
  mayOmitThought: true,
  read({ toolConfig, system = [], messages, inferenceConfig }) {
    if (system.length > 0) checkNotBlank(system);
    const specs = pick(toolConfig?.tools ?? [], 'toolSpec');
    assert(toolConfig === undefined || specs.length > 0, 'toolConfig.tools must not be empty');
    assert(!pick(specs, 'description').includes(''), 'a description must not be empty');
    const read = ({ role, content: marked }: Wire, index: number): Said => {
      const content = marked.filter((block: Wire) => !('cachePoint' in block));
      checkNotBlank(content);
      assert(role !== messages[index - 1]?.role, 'roles must alternate');
      const [calls, results] = [pick(content, 'toolUse'), pick(content, 'toolResult')];
      assert(specs.length > 0 || calls.length + results.length === 0, 'toolConfig must be defined for tool blocks');
      assert([0, content.length].includes(results.length), 'conversation blocks and tool results cannot share a turn');
      return {
        role: results.length > 0 ? 'tool' : role,
        text: joinText(content),
        thought: content[0].reasoningContent?.reasoningText,
        calls: calls.map(({ toolUseId, name, input }) => ({ id: toolUseId, name, input })),
        results: results.map((each) => ({ id: each.toolUseId, text: joinText(each.content) })),
      };
    };
    return {
      tools: specs.map(({ name, inputSchema }) => ({ name, schema: inputSchema.json })),
      messages: messages.map(read),
      system: joinText(system),
      maxOutputTokens: inferenceConfig?.maxTokens ?? 4_096,
      blocks: [specs, system, ...pick(messages, 'content')].flatMap(readBedrockBlocks),
    };
  },
  write({ text, thought, calls, end, usage }) {
    const content = [
      ...listOne(thought).map((reasoningText) => ({ reasoningContent: { reasoningText } })),
      ...listOne(text).map(() => ({ text })),
      ...calls.map(({ id, name, input }) => ({ toolUse: { toolUseId: id, name, input } })),
    ];
    const normal = calls.length > 0 ? 'tool_use' : 'end_turn';
    return {
      output: { message: { role: 'assistant', content } },
      stopReason: { normal, cutOff: 'max_tokens', refused: 'guardrail_intervened' }[end],
      usage: {
        inputTokens: usage.input - usage.cacheRead - usage.cacheWrite,
        cacheReadInputTokens: usage.cacheRead,
        cacheWriteInputTokens: usage.cacheWrite,
        outputTokens: usage.output,
        totalTokens: usage.input + usage.output,
      },
    };
  },
  writeError: (message) => ({ message }),
};

/** Chat Completions, with Mistral's order of roles and calls without `type`, and OpenRouter's fields for reasoning. */
const compatible: ProviderApi = {
  path: /^\/v1\/chat\/completions$/,
  keyHeader: 'authorization',
  settings: (origin) => ({ name: 'local', url: `${origin}/v1` }),
  mayOmitThought: false,
  read({ model, tools, messages, max_tokens: maxOutputTokens }) {
    assert(model === 'local', 'no such model');
    assert(tools?.length !== 0, 'tools must not be empty');
    const read: Wire[] = [];
    for (const { role, content, tool_calls = [], tool_call_id: id, ...rest } of messages) {
      assert(!('reasoning_content' in rest), 'reasoning_content is unsupported');
      assert(role !== 'user' || [undefined, 'assistant'].includes(read.at(-1)?.role), 'unexpected role user');
      if (role === 'system') continue;
      const calls = tool_calls.map((call: Wire) => {
        assert(call.type === 'function', 'a call needs a type');
        return { id: call.id, name: call.function.name, input: JSON.parse(call.function.arguments) };
      });
      const thought = { text: rest.reasoning, signature: rest.reasoning_details?.[0].data };
      if (role !== 'tool' || read.at(-1).role !== 'tool')
        read.push({ role, text: content, thought, calls, results: [] });
      if (role === 'tool') read.at(-1).results.push({ id, text: content });
    }
    const schemas = pick(tools ?? [], 'function').map(({ name, parameters }) => ({ name, schema: parameters }));
    const system = joinText(messages.find(({ role }: Wire) => role === 'system')?.content);
    return { tools: schemas, messages: read, system, maxOutputTokens };
  },
  write({ text = null, thought, calls, end, usage }) {
    const message = {
      role: 'assistant',
      ...(end === 'refused' ? { content: null, refusal: text } : { content: text }),
      ...(thought && {
        reasoning: thought.text,
        reasoning_details: [{ type: 'reasoning.encrypted', data: thought.signature }],
      }),
      tool_calls: calls.map(({ id, name, input }) => ({ id, function: { name, arguments: toJsonText(input) } })),
    };
    const normal = calls.length > 0 ? 'tool_calls' : 'stop';
    return {
      choices: [{ message, finish_reason: end === 'cutOff' ? 'length' : normal }],
      usage: { prompt_tokens: usage.input, completion_tokens: usage.output },
    };
  },
  writeError: (message, details) => ({ error: { message, ...details } }),
};

export const APIS = { openai, anthropic, google, bedrock, compatible };
export type ProviderName = keyof typeof APIS;
export const PROVIDERS = Object.keys(APIS) as ProviderName[];
