import type { CallAnswer } from '../../contract/call/call.ts';
import { needsCurrentResult } from '../../policy/call/outdated-result.ts';
import type { Store } from '../../store/open.ts';
import type { Call } from './call.ts';
import { hasToolRunSince } from './earlier-run.ts';

/** Adds what the developer or the model should know if the tool's options may not fit it. */
export async function addAdvice(call: Call, answer: CallAnswer, store: Store): Promise<CallAnswer> {
  const { given } = call;
  const isRepeat = answer.status === 'done' && !answer.isReplay && given.key === undefined;
  // A model only gets a result that still applies, or the one that its call ID got before.
  if (!isRepeat || given.dueId !== undefined || needsCurrentResult(given)) return answer;
  const run = await store.toolCalls.get(answer.id);
  if (run === undefined || !(await hasToolRunSince(call, run.state, store))) return answer;
  return {
    ...answer,
    note: `A later call of ${given.tool} may have replaced that result.`,
    warning: `${given.tool} was not executed again, although it has run with other arguments since. If a model makes its calls, pass their callId. If it sets a value, such as a seat, set the option repeatable. Never set it for a payment, which would then run twice.`,
  };
}
