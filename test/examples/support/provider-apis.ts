// How each provider's API writes a conversation, and the rules that only it has. A broken rule throws.
import assert from 'node:assert/strict';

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
}

export type End = 'normal' | 'cutOff' | 'refused';

export interface Written {
  readonly text: string | undefined;
  readonly thought: Thought | undefined;
  readonly calls: readonly Call[];
  readonly end: End;
}

export interface ProviderApi {
  readonly path: string;
  /** The header that has to contain the key. */
  readonly keyHeader: string;
  env(url: string, key: string): Record<string, string>;
  read(body: Wire): Sent;
  write(reply: Written): object;
  writeError(message: string, details?: object): object;
}

export const USAGE = { inputTokens: 120, outputTokens: 30 };
const { inputTokens: IN, outputTokens: OUT } = USAGE;

const pick = (parts: Wire[], key: string): Wire[] => parts.flatMap((part) => (key in part ? [part[key]] : []));
const ofType = (parts: Wire[], type: string): Wire[] => parts.filter((part) => part.type === type);
const toJsonText = (input: unknown) => (typeof input === 'string' ? input : JSON.stringify(input));
const joinText = (content: Wire): string => (Array.isArray(content) ? pick(content, 'text').join('') : (content ?? ''));
const listOne = <T>(value: T | undefined): T[] => (value === undefined ? [] : [value]);
const checkNotBlank = (parts: Wire[]) =>
  assert(parts.length > 0 && pick(parts, 'text').every((text) => text.trim() !== ''), 'content must not be blank');

const openai: ProviderApi = {
  path: '/v1/responses',
  keyHeader: 'authorization',
  env: (url, key) => ({ MODEL: 'openai/gpt-5.6', OPENAI_BASE_URL: `${url}/v1`, OPENAI_API_KEY: key }),
  read({ tools = [], input, store, include }) {
    assert(store === false && include.includes('reasoning.encrypted_content'), 'this account stores no items');
    for (const { strict } of tools) assert(strict === false, 'strict mode, the default, makes all arguments required');
    const messages: Wire[] = [];
    for (const item of input.filter(({ role }: Wire) => role !== 'developer')) {
      assert(item.type !== 'item_reference', 'items are not persisted');
      const role = item.role ?? (item.type === 'function_call_output' ? 'tool' : 'assistant');
      if (messages.at(-1)?.role !== role) messages.push({ role, text: '', calls: [], results: [] });
      const said = messages.at(-1);
      said.text += joinText(item.content);
      if (item.type === 'reasoning') said.thought = { text: joinText(item.summary), signature: item.encrypted_content };
      if (item.type === 'function_call')
        said.calls.push({ id: item.call_id, name: item.name, input: JSON.parse(item.arguments) });
      if (role === 'tool') said.results.push({ id: item.call_id, text: item.output });
    }
    return { tools: tools.map(({ name, parameters }: Wire) => ({ name, schema: parameters })), messages };
  },
  write: ({ text, thought, calls, end }) => ({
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
    usage: { input_tokens: IN, output_tokens: OUT },
  }),
  writeError: (message, details) => ({ error: { message, ...details } }),
};

const anthropic: ProviderApi = {
  path: '/v1/messages',
  keyHeader: 'x-api-key',
  env: (url, key) => ({ MODEL: 'anthropic/claude-opus-4-6', ANTHROPIC_BASE_URL: `${url}/v1`, ANTHROPIC_API_KEY: key }),
  read({ tools = [], messages, max_tokens }) {
    assert(max_tokens > 0, 'max_tokens is required');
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
    };
  },
  write: ({ text, thought, calls, end }) => ({
    type: 'message',
    content: [
      ...listOne(thought).map((each) => ({ type: 'thinking', thinking: each.text, signature: each.signature })),
      ...listOne(text).map(() => ({ type: 'text', text })),
      ...calls.map((call) => ({ type: 'tool_use', ...call })),
    ],
    stop_reason: { normal: calls.length > 0 ? 'tool_use' : 'end_turn', cutOff: 'max_tokens', refused: 'refusal' }[end],
    usage: { input_tokens: IN, output_tokens: OUT },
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
  path: '/v1beta/models/gemini-3-pro:generateContent',
  keyHeader: 'x-goog-api-key',
  env: (url, key) => ({ MODEL: 'google/gemini-3-pro', GOOGLE_GEMINI_BASE_URL: url, GEMINI_API_KEY: key }),
  read({ tools = [], contents }) {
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
    return { tools: schemas, messages: contents.map(read) };
  },
  write({ text, thought, calls, end }) {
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
      usageMetadata: { promptTokenCount: IN, candidatesTokenCount: OUT },
    };
  },
  writeError: (message, details) => ({ error: { code: 400, status: 'FAILED', message, ...details } }),
};

const bedrock: ProviderApi = {
  path: '/model/us.anthropic.claude-opus-4-6-v1%3A0/converse',
  keyHeader: 'authorization',
  env: (url, key) => ({
    MODEL: 'bedrock/us.anthropic.claude-opus-4-6-v1:0',
    AWS_ENDPOINT_URL_BEDROCK_RUNTIME: url,
    AWS_REGION: 'us-east-1',
    AWS_BEARER_TOKEN_BEDROCK: '',
    AWS_ACCESS_KEY_ID: key,
    AWS_SECRET_ACCESS_KEY: 'made-up',
  }),
  read({ toolConfig, messages }) {
    const specs = pick(toolConfig?.tools ?? [], 'toolSpec');
    assert(toolConfig === undefined || specs.length > 0, 'toolConfig.tools must not be empty');
    assert(!pick(specs, 'description').includes(''), 'a description must not be empty');
    const read = ({ role, content }: Wire, index: number): Said => {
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
    };
  },
  write({ text, thought, calls, end }) {
    const content = [
      ...listOne(thought).map((reasoningText) => ({ reasoningContent: { reasoningText } })),
      ...listOne(text).map(() => ({ text })),
      ...calls.map(({ id, name, input }) => ({ toolUse: { toolUseId: id, name, input } })),
    ];
    const normal = calls.length > 0 ? 'tool_use' : 'end_turn';
    return {
      output: { message: { role: 'assistant', content } },
      stopReason: { normal, cutOff: 'max_tokens', refused: 'guardrail_intervened' }[end],
      usage: { inputTokens: IN, outputTokens: OUT, totalTokens: IN + OUT },
    };
  },
  writeError: (message) => ({ message }),
};

/** Chat Completions, with Mistral's order of roles and calls without `type`, and OpenRouter's fields for reasoning. */
const compatible: ProviderApi = {
  path: '/v1/chat/completions',
  keyHeader: 'authorization',
  env: (url, key) => ({ MODEL_URL: `${url}/v1`, MODEL_NAME: 'local', MODEL_API_KEY: key }),
  read({ model, tools, messages }) {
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
    return { tools: schemas, messages: read };
  },
  write({ text = null, thought, calls, end }) {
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
      usage: { prompt_tokens: IN, completion_tokens: OUT },
    };
  },
  writeError: (message, details) => ({ error: { message, ...details } }),
};

export const APIS = { openai, anthropic, google, bedrock, compatible };
export type ProviderName = keyof typeof APIS;
export const PROVIDERS = Object.keys(APIS) as ProviderName[];
