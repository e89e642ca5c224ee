import type { ToolCall, WatchAnswer, WatchedCall } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Warning } from '../../contract/warning.ts';
import { deriveCallId } from '../../policy/call/call-request.ts';
import { dependsOnFacts, hasOtherFacts, isResultOld, needsCurrentResult } from '../../policy/call/outdated-result.ts';
import type { WatchRecord } from '../../store/call/watched-calls.ts';
import { createCall, type Call, type Entrance } from './call.ts';
import type { CallDeps } from './deps.ts';
import { toLoggedCall } from './log.ts';
import { isSafeToRepeat, raiseRuling, type Ruling } from './ruling.ts';

type Verdict = Pick<WatchAnswer, 'would' | 'rule' | 'because'> & Pick<WatchRecord, 'charges'>;
type Place = Pick<WatchRecord, 'id' | 'time' | 'agent'>;

const NO_FACTS: Verdict = { would: 'fail', rule: '', because: 'the look-up of the context has failed' };

/** Records what the gate would have done with a call that has already run. Only its key affects governed calls. */
export async function watchCall(
  agent: string,
  { outcome: reported, error: _error, ...watched }: WatchedCall,
  entrance: Entrance,
  deps: CallDeps,
): Promise<WatchAnswer> {
  const given: ToolCall = { ...watched, store: false, timeoutSeconds: 1, waitSeconds: 0 };
  const call = createCall({ agent, given, entrance, connection: {} }, []);
  const id = deriveCallId(digestOf([agent, watched.attempt]), 0);
  const place = { id, agent, time: new Date().toISOString() };
  const judged = watched.contextFailed === true ? undefined : await entrance.judge(given.input);
  const { charges, ...verdict } = await foresee(call, judged, place, deps);
  const outcome = reported === 'unknown' && judged?.isIrreversible === false ? 'failed' : reported;
  const isRefunded = reported === 'failed' && judged?.isIrreversible !== false;
  const { identity, callId } = call;
  await deps.store.watchedCalls.add(
    { ...place, identity, callId, would: verdict.would, outcome, charges: isRefunded ? undefined : charges },
    judged && { ...toLoggedCall(id, call, judged), isWatched: true },
  );
  return { status: 'recorded', id, ...verdict };
}

/** Returns whether the gate would have asked people instead of returning the result of `earlier`. */
async function hasOutdatedResult(
  { given, identity, callId }: Call,
  judged: Ruling | undefined,
  { earlier, place }: { readonly earlier: Pick<WatchRecord, 'id' | 'time'>; readonly place: Place },
  { store: { watchedCalls, callLog } }: CallDeps,
): Promise<boolean> {
  if (!needsCurrentResult(given) || (await watchedCalls.isReplay({ id: place.id, identity, callId }))) return false;
  if (isResultOld(Date.parse(earlier.time), Date.now())) return true;
  if (await watchedCalls.hasRunSince({ agent: place.agent, identity, time: earlier.time }, given)) return true;
  if (!dependsOnFacts(given)) return false;
  const [logged] = await callLog.listByIds([earlier.id]);
  return hasOtherFacts(given, logged?.context, judged?.shownFacts);
}

/** Assumes that people would have approved each request. */
async function foresee(call: Call, judged: Ruling | undefined, place: Place, deps: CallDeps): Promise<Verdict> {
  const { watchedCalls, budgets } = deps.store;
  const { repeatable } = call.given;
  const earlier = await watchedCalls.findExecuted(call.identity, place.id);
  const isOutdated = earlier !== undefined && (await hasOutdatedResult(call, judged, { earlier, place }, deps));
  const mayRunAgain = repeatable !== false || isOutdated;
  if (earlier !== undefined && (!mayRunAgain || earlier.outcome === 'unknown' || earlier.callId === call.callId))
    return { would: 'repeat', rule: '', because: 'an equal call has run, so this one would not be executed' };
  if (judged === undefined) return NO_FACTS;
  const mayRepeat = repeatable === true || (isOutdated && isSafeToRepeat(judged));
  const concerns: Warning[] =
    earlier !== undefined && !mayRepeat ? [{ code: 'other', text: 'An equal call has run.' }] : [];
  const { verdict, rule, because, budget } = raiseRuling({ ...judged, concerns }, call.action, deps.approvalRules);
  if (verdict !== 'allow' || budget === undefined) return { would: verdict, rule, because };
  const charges = await budgets.toCharges(budget);
  const exceeded = await watchedCalls.findExceeded(place, charges);
  return exceeded === undefined
    ? { would: 'allow', rule, because, charges }
    : { would: 'ask', rule, because: `the call exceeds the budget of ${exceeded.text}` };
}
