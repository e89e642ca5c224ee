// Mandate keeps a plan's steps, so the model only has to remember which ones it has added. With their full arguments,
// 250 emails wouldn't fit into its context.
import { dropBoundReasoning, type Message } from './bound-reasoning.ts';
import { splitExchanges } from './conversation.ts';
import { countBytes } from './payload-size.ts';

export interface Condensed {
  readonly messages: Message[];
  /** One line for each call that is no longer in the messages, oldest first. */
  readonly lines: readonly string[];
}

interface Part {
  readonly type?: string;
  readonly toolCallId?: string;
  readonly toolName?: string;
  readonly input?: unknown;
  readonly output?: { readonly value?: unknown };
}

interface AnsweredCall {
  readonly name: string;
  readonly input: unknown;
  readonly outcome: unknown;
  readonly reason: unknown;
}

const HEADING =
  "To save space, this list of your calls replaces a part of the conversation. Their values are only shortened here, and the plan has them in full. Don't repeat a planned call, and write new ones in full. If you still need a result that you had read, call its tool again.";
const MAX_VALUE = 40;
const MAX_CALL = 160;
// More than a full plan and its refusals.
const MAX_LINES = 600;

/**
 * Replaces everything from the first planned call on with a list, apart from the latest exchanges. What the model has
 * read before that stays, because it's often the list that it works through. Returns undefined if nothing is planned.
 */
export function condenseCalls(
  { messages, lines }: Condensed,
  reads: readonly string[],
  room: number,
): Condensed | undefined {
  const exchanges = splitExchanges(messages);
  const end = exchanges.length - countLatest(exchanges, room / 8);
  const start = exchanges.findIndex((each) => isList(each) || listCalls(each).some(isPlanned));
  if (start === -1 || start >= end) return undefined;

  const calls = exchanges.slice(start, end).flatMap(listCalls);
  const clearedAt = calls.findLastIndex(({ name, outcome }) => name === 'clear_plan' && outcome === 'completed');
  const added = calls.slice(clearedAt + 1).filter(({ name }) => !reads.includes(name));
  const all = [...(clearedAt === -1 ? lines : []), ...added.map(describeCall)].slice(-MAX_LINES);
  const list = { role: 'user', content: writeList(all, room / 2) };
  const condensed = [...exchanges.slice(0, start).flat(), list, ...exchanges.slice(end).flat()];
  return { messages: dropBoundReasoning(messages, condensed), lines: all };
}

/** Returns how many items at the end fit into `maxBytes`, and at least one. */
function countLatest(items: readonly unknown[], maxBytes: number): number {
  let bytes = 0;
  const lastExcluded = items.findLastIndex((item) => (bytes += countBytes(item)) > maxBytes);
  return Math.max(items.length - 1 - lastExcluded, 1);
}

function isList([first]: readonly Message[]): boolean {
  return first?.role === 'user' && typeof first.content === 'string' && first.content.startsWith(HEADING);
}

function isPlanned({ outcome }: AnsweredCall): boolean {
  return outcome === 'planned';
}

function listCalls(exchange: readonly Message[]): AnsweredCall[] {
  const parts = exchange.flatMap(({ content }) => (Array.isArray(content) ? (content as Part[]) : []));
  const calls = parts.filter(({ type }) => type === 'tool-call');
  return parts
    .filter(({ type }) => type === 'tool-result')
    .map(({ toolCallId, toolName = '', output }) => ({
      name: toolName,
      input: calls.find((call) => call.toolCallId === toolCallId)?.input,
      ...readDecision(output?.value),
    }));
}

function readDecision(result: unknown): Pick<AnsweredCall, 'outcome' | 'reason'> {
  try {
    const { outcome, reason } = JSON.parse(String(result)) as Partial<AnsweredCall>;
    return { outcome, reason };
  } catch {
    // A read's result may have given way to a note.
    return { outcome: undefined, reason: undefined };
  }
}

function describeCall({ name, input = {}, outcome, reason }: AnsweredCall): string {
  const values = JSON.stringify(input, (_, part: unknown) => (typeof part === 'string' ? cut(part, MAX_VALUE) : part));
  const why = typeof reason === 'string' ? ` ${JSON.stringify(cut(reason, MAX_CALL))}` : '';
  return `${String(outcome)}: ${name} ${cut(values, MAX_CALL)}${why}`;
}

function writeList(lines: readonly string[], maxBytes: number): string {
  const shown = lines.slice(-countLatest(lines, maxBytes));
  const earlier = shown.length < lines.length ? ['… earlier calls, which there is no room to list'] : [];
  return [HEADING, ...earlier, ...shown].join('\n- ');
}

function cut(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${text.slice(0, maxLength).replace(/[\ud800-\udbff]$/u, '')}…`;
}
