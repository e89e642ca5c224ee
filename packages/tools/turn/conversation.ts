import { dropBoundReasoning, type Message } from './bound-reasoning.ts';

export interface ToolResult {
  readonly toolName?: string;
  readonly output?: { readonly value?: unknown };
}

export interface ConversationLimit {
  /** The most characters that the messages may have as JSON. */
  readonly maxCharacters: number;
  /** The tools that only read. An action's result is always kept, because the model mustn't call it again. */
  readonly reads: readonly string[];
}

type Measure = (value: unknown) => number;

const REMOVED = 'This result was removed to save space. If you still need it, call the tool again.';

/**
 * Shortens a conversation that is over its limit, by up to half of the limit. The oldest results of reads give way to a
 * note, and if that isn't enough, so do their calls. The latest result always stays, so the conversation may still be too
 * long afterwards. Reasoning that Claude would refuse after the change is removed too.
 */
export function fitConversation<Kept extends Message>(
  messages: readonly Kept[],
  { maxCharacters, reads }: ConversationLimit,
): Kept[] {
  return shortenConversation(messages, maxCharacters, reads, (value) => JSON.stringify(value).length);
}

export function shortenConversation<Kept extends Message>(
  messages: readonly Kept[],
  limit: number,
  reads: readonly string[],
  measure: Measure,
): Kept[] {
  const size = measure(messages);
  if (size <= limit) return [...messages];
  const unread = messages.at(-1) === undefined ? [] : listResults(messages.at(-1) as Kept);
  const latest = messages.flatMap(listResults).at(-1);
  const isRemovable = (result: ToolResult): boolean => result !== latest && reads.includes(result.toolName ?? '');
  const countSaving = (result: ToolResult): number =>
    isRemovable(result) ? Math.max(measure(result) - measure(toNote(result)), 0) : 0;

  let removed = 0;
  const removeResults = (from: readonly Kept[], goal: number, isSpared: (result: ToolResult) => boolean): Kept[] =>
    mapResults(from, (result) => {
      const saving = removed >= goal || isSpared(result) ? 0 : countSaving(result);
      removed += saving;
      return saving === 0 ? result : toNote(result);
    });

  // A change to an old message invalidates the provider's cache, so it should make room for many steps. The amounts are
  // rounded, so that they also change seldom for a caller who passes the whole history each time.
  const [excess, quarter] = [size - limit, Math.max(limit / 4, 1)];
  const goal = (Math.ceil(excess / quarter) + 1) * quarter;
  const withNotes = removeResults(messages, goal, (result) => unread.includes(result));
  // The model shouldn't forget what it has done, only because it has just asked for too much at once.
  const ofLatest = Math.floor(measure(latest ?? '') / quarter) * quarter;
  const goalOfCalls = Math.max(goal - ofLatest, excess) - unread.reduce((sum, result) => sum + countSaving(result), 0);
  // A provider only accepts a call together with its result.
  const withFewerCalls = splitExchanges(withNotes).filter((exchange) => {
    const results = exchange.flatMap(listResults);
    if (removed >= goalOfCalls || results.length === 0 || !results.every(isRemovable)) return true;
    removed += measure(exchange) - 1;
    return false;
  });
  // Results that the model hasn't seen only go if they don't fit.
  const shortened = removeResults(withFewerCalls.flat(), excess, () => false);
  return dropBoundReasoning(messages, shortened);
}

/** Only copies the messages that change. */
export function mapResults<Kept extends Message>(
  messages: readonly Kept[],
  change: (result: ToolResult) => ToolResult,
): Kept[] {
  return messages.map((message) => {
    const results = listResults(message);
    const content = results.map(change);
    return content.every((result, index) => result === results[index]) ? message : { ...message, content };
  });
}

function toNote(result: ToolResult): ToolResult {
  const output = { type: 'text', value: REMOVED };
  return { ...result, output };
}

/** An exchange is a reply of the model with the results of its calls, or any other message by itself. */
export function splitExchanges<Kept extends Message>(messages: readonly Kept[]): Kept[][] {
  const exchanges: Kept[][] = [];
  for (const message of messages) {
    const open = exchanges.at(-1);
    const isReplying = open?.at(-1)?.role === 'assistant' && message.role === 'assistant';
    if (open !== undefined && (isReplying || message.role === 'tool')) open.push(message);
    else exchanges.push([message]);
  }
  return exchanges;
}

function listResults({ role, content }: Message): ToolResult[] {
  return role === 'tool' && Array.isArray(content) ? (content as ToolResult[]) : [];
}
