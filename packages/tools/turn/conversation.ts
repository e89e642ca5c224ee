/** A message in the AI SDK's format. */
interface Message {
  readonly role: string;
  readonly content: unknown;
}

interface Part {
  readonly toolName?: string;
  readonly output?: { readonly value?: unknown };
}

export interface ConversationLimit {
  /** The most characters that the messages may have as JSON. */
  readonly maxCharacters: number;
  /** The tools that only read. An action's result is always kept, because the model mustn't call it again. */
  readonly reads: readonly string[];
}

const REMOVED = 'This result was removed to save space. If you still need it, call the tool again.';
// A change to an old message invalidates the provider's cache, so it should make room for several steps.
const FILL_AFTERWARDS = 0.75;

/**
 * Shortens a conversation that is over its limit. The oldest results of reads give way to a note, and if that isn't
 * enough, so do their calls. The latest result always stays, so the conversation may still be too long afterwards.
 */
export function fitConversation<Kept extends Message>(
  messages: readonly Kept[],
  { maxCharacters, reads }: ConversationLimit,
): Kept[] {
  const size = measure(messages);
  if (size <= maxCharacters) return [...messages];
  let excess = size - maxCharacters * FILL_AFTERWARDS;
  const isRead = ({ toolName = '' }: Part): boolean => reads.includes(toolName);
  const latest = messages.flatMap(listResults).at(-1);

  const shorten = (part: Part): Part => {
    const note = { ...part, output: { type: 'text', value: REMOVED } };
    const saved = measure(part) - measure(note);
    if (excess <= 0 || saved <= 0 || part === latest || !isRead(part)) return part;
    excess -= saved;
    return note;
  };
  const shortened = messages.map((each) =>
    each.role === 'tool' ? { ...each, content: listResults(each).map(shorten) } : each,
  );

  // A provider only accepts a call together with its result, and with the reasoning that led to it.
  return splitExchanges(shortened)
    .filter((exchange) => {
      const results = exchange.flatMap(listResults);
      const isOnlyReading = results.length > 0 && results.every((part) => isRead(part) && part !== latest);
      if (excess <= 0 || !isOnlyReading) return true;
      excess -= measure(exchange);
      return false;
    })
    .flat();
}

/** An exchange is a reply of the model with the results of its calls, or any other message by itself. */
function splitExchanges<Kept extends Message>(messages: readonly Kept[]): Kept[][] {
  const exchanges: Kept[][] = [];
  for (const message of messages) {
    const open = exchanges.at(-1);
    const isReplying = open?.at(-1)?.role === 'assistant' && message.role === 'assistant';
    if (open !== undefined && (isReplying || message.role === 'tool')) open.push(message);
    else exchanges.push([message]);
  }
  return exchanges;
}

function listResults({ role, content }: Message): Part[] {
  return role === 'tool' && Array.isArray(content) ? (content as Part[]) : [];
}

function measure(value: unknown): number {
  return JSON.stringify(value).length;
}
