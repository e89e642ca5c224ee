import { isCall } from '../../policy/call/call-request.ts';
import { getCallStatus } from '../../policy/call/call-status.ts';
import type { CallAnswer } from '../../contract/call/call.ts';
import type { Store } from '../../store/open.ts';
import type { Call } from './call.ts';

// How many of the tool's latest calls are searched.
const MAX_CALLS = 20;

/** Adds what the developer or the model should know if the tool's options may not fit it. */
export async function addAdvice({ given }: Call, answer: CallAnswer, store: Store): Promise<CallAnswer> {
  const isRepeat = answer.status === 'done' && !answer.isReplay && given.key === undefined;
  if (!isRepeat || given.dueId !== undefined) return answer;
  if (!(await hasRunSince(answer, given.session, store))) return answer;
  return {
    ...answer,
    note: `A later call of ${given.tool} may have replaced that result.`,
    warning: `${given.tool} was not executed again, although it has run with other arguments since. If it sets a value, such as a seat, set the option repeatable. Never set it for a payment, which would then run twice.`,
  };
}

/** Returns whether the tool has run again in the session: seat 12A, then 14C, and the model now asks for 12A. */
async function hasRunSince({ id, at }: { id: string; at: string }, session: string, store: Store): Promise<boolean> {
  const { others = [] } = (await store.callLog.listSeries(id, MAX_CALLS)) ?? {};
  const ids = others.filter((call) => call.session === session).flatMap(({ requestId }) => requestId ?? []);
  if (ids.length === 0) return false;
  const states = await store.requests.listStates({ ids, limit: MAX_CALLS });
  return states
    .filter(isCall)
    .some((state) => getCallStatus(state) === 'done' && (state.draft.begunAtMs ?? 0) > Date.parse(at));
}
