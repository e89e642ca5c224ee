import type { CallAnswer, ToolCall } from '../../../src/contract/call/call.ts';
import type { Action } from './actions.ts';
import { hasRunSince, needsCurrentResult } from './outdated.ts';

// The server's advice for the developer, who should read it in a test and not in production.

const MAX_NAMED = 5;

export function addAdvice(actions: readonly Action[], call: ToolCall, answer: CallAnswer): CallAnswer {
  if (call.key !== undefined || call.dueId !== undefined) return answer;
  const { tool } = call;
  if (answer.status !== 'done' || answer.isReplay || needsCurrentResult(call)) return answer;
  const run = actions.find(({ id }) => id === answer.id);
  if (run === undefined || !hasRunSince(actions, run, call)) return answer;
  return {
    ...answer,
    note: `A later call of ${tool} may have replaced that result.`,
    warning: `${tool} was not executed again, although it has run with other arguments since. If a model makes its calls, pass their callId. If it sets a value, such as a seat, set the option repeatable. Never set it for a payment, which would then run twice.`,
  };
}

/** Returns advice if a fact has changed twice in a row, as the time does, so that no approval could ever be used. */
export function adviseOnFacts(changed: readonly string[], earlier: readonly string[] = []): string | undefined {
  const again = changed.filter((path) => earlier.includes(path));
  if (again.length === 0) return undefined;
  const more = again.length > MAX_NAMED ? ` and ${again.length - MAX_NAMED} more` : '';
  return `The call asks each time that ${again.slice(0, MAX_NAMED).join(', ')}${more} changes. If that always changes, name only the lasting facts under "show" in the rules, or remove it from "context".`;
}
