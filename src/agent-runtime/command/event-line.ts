import { z } from 'zod';
import { AgentEvent, FindingEvent } from '../../contract/agent/protocol.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import type { OutputLine } from '../../files/line-splitter.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { InvalidJson, parseStrictJsonInput } from '../../contract/strict-json.ts';
import { toValidTitle, truncate } from '../../contract/text.ts';
import { toSafeText } from '../../values/plain-text.ts';

/** Longer lines are refused and never held in memory. */
export const MAX_LINE_BYTES = 1024 * 1024;

const MAX_DETAILS = 10_000;
const MalformedFinding = z.looseObject({ type: z.literal('finding') });

// Throws a TypeError for invalid UTF-8.
const utf8 = new TextDecoder('utf-8', { fatal: true });

export type EventLine =
  { readonly kind: 'event'; readonly event: AgentEvent } | { readonly kind: 'refused'; readonly reason: string };

/** Parses one line of an agent's output. Returns the event, or the reason why the line is refused. */
export function readEventLine(line: OutputLine): EventLine {
  if (line.tooLong) {
    return createRefusedEventLine(
      `the output line is longer than ${MAX_LINE_BYTES} bytes; write large data to a file and send the path of the file`,
    );
  }
  try {
    const value = parseStrictJsonInput(utf8.decode(line.bytes));
    const parsed = AgentEvent.safeParse(value);
    if (parsed.success) return { kind: 'event', event: parsed.data };
    const finding = repairMalformedFinding(value);
    if (finding !== undefined) return { kind: 'event', event: finding };
    return createRefusedEventLine(
      `the output line is not an event (see docs/reference/agent-protocol.md): ${summarizeIssues(parsed.error, value)}`,
    );
  } catch (error) {
    if (error instanceof InvalidJson) {
      return createRefusedEventLine(
        `the output line is not JSON (write logs to standard error instead): ${error.message}`,
      );
    }
    if (error instanceof TypeError) {
      return createRefusedEventLine('the output line is not valid UTF-8; write all output in UTF-8');
    }
    throw error;
  }
}

/**
 * Accepts findings even if they are malformed, because a dropped finding would let the run continue without a
 * decision.
 */
export function repairMalformedFinding(value: unknown): FindingEvent | undefined {
  const { data } = MalformedFinding.safeParse(value);
  if (data === undefined) return undefined;
  const { title, category, ...rest } = data;
  const text = typeof title === 'string' ? toValidTitle(title).trim() : '';
  const known = FindingEvent.shape.category.safeParse(category).data;
  return {
    type: 'finding',
    title: text === '' ? 'Untitled finding' : text,
    details: truncate(JSON.stringify(known === undefined ? data : rest), MAX_DETAILS),
    ...omitUndefined({ category: known }),
  };
}

function createRefusedEventLine(reason: string): EventLine {
  return { kind: 'refused', reason: toSafeText(reason, 500) };
}
