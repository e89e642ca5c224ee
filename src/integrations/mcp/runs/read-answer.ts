import type { CalledRead } from '../../../contract/agent/reads.ts';
import type { RunServer } from '../../../contract/dispatch/mcp-server.ts';
import { stabilizeMarks } from '../../../policy/read-diff/stable-marks.ts';
import type { Packet } from '../message.ts';
import { needsInput } from '../outcome.ts';
import { describeUnreadable, explainUnreadable } from '../tool-result.ts';
import { findToolError } from '../meaning.ts';
import { readResultText } from './answer.ts';

// A result stays in Temporal's history, and in the model's conversation.
const MAX_CHARACTERS = 50_000;

export function toReadAnswer(server: RunServer, answer: Packet | { readonly reason: string }): CalledRead {
  if ('reason' in answer) return { outcome: 'failed', reason: shorten(answer.reason) };
  if (needsInput(answer))
    return { outcome: 'failed', reason: "The tool has asked for input, which Mandate can't give." };
  const error = findToolError(server, answer);
  if (error === undefined) {
    const unreadable = explainUnreadable(answer);
    if (unreadable !== undefined)
      return { outcome: 'failed', reason: describeUnreadable(unreadable), isToolError: true };
    return { outcome: 'read', text: shorten(stabilizeMarks(readResultText(answer), MAX_CHARACTERS)) };
  }
  const reason = shorten(error.trim() || 'The tool reported an error without a text.');
  return { outcome: 'failed', reason, isToolError: true };
}

function shorten(text: string): string {
  const kept = text.slice(0, MAX_CHARACTERS).toWellFormed();
  if (text.length <= MAX_CHARACTERS) return kept;
  return `${kept}\n[Cut off after ${MAX_CHARACTERS} of ${text.length} characters. If you need the rest, ask for a smaller part.]`;
}
