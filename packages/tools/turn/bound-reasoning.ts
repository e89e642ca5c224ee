// Claude's reasoning is signed together with everything before it, and a request is refused if any of that has changed.
// Other models' reasoning isn't, and they refuse a tool call that comes without it.

/** A message in the AI SDK's format. */
export interface Message {
  readonly role: string;
  readonly content: unknown;
  readonly providerOptions?: unknown;
}

interface Part {
  readonly type?: string;
  readonly providerOptions?: object;
}

/** The fields in which LiteLLM and OpenRouter return reasoning. */
interface GatewayFields {
  readonly thinking_blocks?: unknown;
  readonly reasoning_details?: unknown;
}

const BINDING_PROVIDERS = ['anthropic', 'bedrock', 'amazonBedrock'];

/** Returns `changed` without the reasoning that follows its first difference from `original`. */
export function dropBoundReasoning<Kept extends Message>(original: readonly Kept[], changed: readonly Kept[]): Kept[] {
  const first = changed.findIndex((message, index) => message !== original[index]);
  return changed.flatMap((message, index) => {
    if (first === -1 || index < first || message.role !== 'assistant') return [message];
    const unbound = omitGatewayReasoning(message);
    if (!Array.isArray(unbound.content)) return [unbound];
    const content = (unbound.content as Part[]).filter((part) => !isBound(part));
    return content.length === 0 ? [] : [{ ...unbound, content }];
  });
}

function isBound({ type, providerOptions = {} }: Part): boolean {
  return type === 'reasoning' && BINDING_PROVIDERS.some((provider) => provider in providerOptions);
}

function omitGatewayReasoning<Kept extends Message>(message: Kept): Kept {
  const options = message.providerOptions as { readonly openaiCompatible?: GatewayFields } | undefined;
  if (options?.openaiCompatible === undefined) return message;
  const { thinking_blocks: _blocks, ...fields } = options.openaiCompatible;
  const { reasoning_details: details, ...others } = fields;
  const isClaude = Array.isArray(details) && details.some((each) => String(each?.format).startsWith('anthropic'));
  return { ...message, providerOptions: { ...options, openaiCompatible: isClaude ? others : fields } };
}
