import { jsonSchema, type ModelMessage as SdkMessage, type SystemModelMessage, type ToolSet } from 'ai';
import type { ModelMessage, ModelRequest } from '../../contract/agent/model-call.ts';
import type { Quirks } from './quirks.ts';

// Each provider only reads the options under its own name.
const CACHE_MARK = { anthropic: { cacheControl: { type: 'ephemeral' } }, bedrock: { cachePoint: { type: 'default' } } };

interface Prompt {
  readonly system: SystemModelMessage[];
  readonly messages: SdkMessage[];
  readonly tools: ToolSet;
}

/** Returns the request in the form that the AI SDK takes, and that `provider` accepts. */
export function writePrompt(request: ModelRequest, provider: string, { acceptsCacheMarks }: Quirks): Prompt {
  const messages = repairConversation(request.messages) as SdkMessage[];
  const system: SystemModelMessage[] = request.system.trim() ? [{ role: 'system', content: request.system }] : [];
  const tools = toToolSet(request, provider);
  if (!acceptsCacheMarks) return { system, messages, tools };
  return { system: system.map(markCached), messages: markConversation(messages), tools };
}

export function hasReasoning({ messages }: ModelRequest): boolean {
  return messages.some(
    ({ content }) => typeof content !== 'string' && content.some(({ type }) => type === 'reasoning'),
  );
}

export function withoutReasoning(request: ModelRequest): ModelRequest {
  const messages = request.messages.map(({ content, ...message }) => ({
    ...message,
    content: typeof content === 'string' ? content : content.filter(({ type }) => type !== 'reasoning'),
  }));
  return { ...request, messages: messages.filter(({ content }) => content.length > 0) };
}

/** Some providers reject a user's message that doesn't follow the model's, or an invented name such as `crm/find`. */
function repairConversation(messages: readonly ModelMessage[]): ModelMessage[] {
  return messages.flatMap((message, index): ModelMessage[] => {
    if (message.role === 'user' && index > 0 && messages[index - 1]?.role !== 'assistant')
      return [{ role: 'assistant', content: '(No reply.)' }, message];
    if (typeof message.content === 'string') return [message];
    const content = message.content.map((part) =>
      'toolName' in part ? { ...part, toolName: part.toolName.replaceAll(/[^\w-]/g, '_').slice(0, 64) || '_' } : part,
    );
    return [{ ...message, content }];
  });
}

/**
 * Marks the prompt, the end of the last request and the end of this one. Claude only looks 20 blocks back from a mark,
 * and a reply with many calls adds more than that. With the system message, these are the four marks that it allows.
 */
function markConversation(messages: readonly SdkMessage[]): SdkMessage[] {
  const marked = [0, messages.findLastIndex(({ role }) => role === 'assistant') - 1, messages.length - 1];
  return messages.map((message, index) => (marked.includes(index) ? markCached(message) : message));
}

function markCached<Message extends SdkMessage>(message: Message): Message {
  return { ...message, providerOptions: { ...message.providerOptions, ...CACHE_MARK } };
}

function toToolSet({ tools, messages }: ModelRequest, provider: string): ToolSet {
  // Bedrock rejects a conversation that has a call but no tools.
  if (tools.length === 0 && provider === 'amazon-bedrock' && messages.some(({ role }) => role === 'tool'))
    return { unused: { description: "Don't call this.", inputSchema: jsonSchema({ type: 'object', properties: {} }) } };

  // OpenAI's default is strict mode, in which a model has to fill in every optional argument.
  const mode = provider.endsWith('.responses') ? { strict: false } : {};
  return Object.fromEntries(
    tools.map(({ name, description, parameters }) => [
      name,
      { description, inputSchema: jsonSchema(parameters), ...mode },
    ]),
  );
}
