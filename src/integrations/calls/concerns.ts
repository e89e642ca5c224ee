import type { FactChange } from '../../contract/approval/request.ts';
import type { CodedReason } from '../../contract/call/grounds.ts';
import type { OutdatedCause, Warning } from '../../contract/warning.ts';
import { MAY_BE_DUPLICATE } from '../../judge/grounds.ts';
import { isEarlierRun } from '../../policy/approval/warnings.ts';
import { toCorrection } from '../../policy/call/match-correction.ts';
import { isOvertaken } from '../../policy/call/overtaken.ts';
import { adviseOnRemarks, hasOnlyRemarks } from '../../policy/call/remarks.ts';
import {
  digestEditedGist,
  getApprovalId,
  getArguments,
  identifyCall,
  type CallRequest,
} from '../../policy/call/call-request.ts';
import { getCallStatus, hasStarted } from '../../policy/call/call-status.ts';
import { adviseOnChanges, compareFacts, warnOfChanges } from '../../policy/call/changed-facts.ts';
import { getRunMs } from '../../policy/call/executed-arguments.ts';
import {
  needsWarning,
  selectRepeatable,
  summarizeEarlier,
  toDuplicateWarning,
} from '../../policy/call/possible-repeat.ts';
import { wasDelayed } from '../../policy/dispatch/draft-state.ts';
import type { JsonObject } from '../../contract/json.ts';
import { readOtherCorrections, type OtherCorrections } from '../../store/call/corrections.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { describeGist, toQuestion, type Call } from './call.ts';
import type { CallDeps } from './deps.ts';
import { isSafeToRepeat, type Ruling } from './ruling.ts';
import type { Judged, Known } from './situation.ts';
import { describeWatchedRun } from './watched-key.ts';

// A concern makes people decide about a call, whatever line or standing approval would allow it.

const FACTS_CHANGED: CodedReason = {
  because: 'the rules allow this call, but its facts have changed',
  grounds: { code: 'facts_changed' },
};

/** Adds to a ruling what a call's history says against it. `input` has the approvers' edits. */
export async function addConcerns(
  call: Call,
  input: JsonObject,
  { judged, situation }: { readonly judged: Ruling; readonly situation: Omit<Judged, 'ruling'> },
  deps: CallDeps,
): Promise<Ruling> {
  const { watched } = situation;
  const doneAt = call.given.repeatable === 'ask' ? findExecution(situation) : undefined;
  const { duplicates, ...repeat } = await findPossibleRepeat(call, judged, input, situation, deps);
  const outdated = situation.outdated ?? situation.action?.state.draft.call.outdated;
  const outdatedWarning = outdated && warnOfExecution(outdated.at, outdated.cause);
  const changed = await findChangedFacts(call, judged, situation, deps);

  const concerns = [...(judged.concerns ?? [])];
  if (doneAt !== undefined) concerns.push(warnOfExecution(doneAt));
  else if (outdatedWarning && !isSafeToRepeat(judged)) concerns.push(outdatedWarning);
  else if (watched !== undefined) concerns.push(describeWatchedRun(watched));
  if (duplicates !== undefined) concerns.push(duplicates);
  if (changed !== undefined) concerns.push(warnOfChanges(changed.changedFacts));
  if (changed?.warning !== undefined) concerns.push({ code: 'advice', text: changed.warning });
  const ruling = {
    ...judged,
    ...repeat,
    ...changed,
    ...omitUndefined({ doneAt }),
    // A budget or an approval rule may still need an approver.
    ...(outdatedWarning && isSafeToRepeat(judged) && { note: outdatedWarning }),
    ...(outdated !== undefined && { outdated, earlier: repeat.earlier ?? ('outdated' as const) }),
    ...(concerns.length > 0 && { concerns }),
  };
  if (ruling.verdict !== 'allow') return ruling;
  const mayBeDuplicate = duplicates !== undefined || outdated !== undefined || judged.concerns?.some(isEarlierRun);
  if (mayBeDuplicate) return { ...ruling, ...MAY_BE_DUPLICATE };
  return changed === undefined ? ruling : { ...ruling, ...FACTS_CHANGED };
}

export function warnOfExecution(at: string, cause?: OutdatedCause): Warning {
  return {
    code: 'already_ran',
    text: `An equal call was already executed at ${at}. An approval executes it again.`,
    at,
    ...omitUndefined({ cause }),
  };
}

/** Returns when a duplicate call was last executed. Each action passes this on to the next one. */
function findExecution({ action, latest, sameArguments }: Known): string | undefined {
  if (action !== undefined) return action.state.draft.call.doneAt;
  const times = [latest, sameArguments].flatMap((each) => {
    if (each === undefined) return [];
    const { state } = each;
    const status = getCallStatus(state);
    if (status === 'done' || status === 'running') return new Date(getRunMs(state)).toISOString();
    return state.draft.call.doneAt ?? [];
  });
  return times.sort().at(-1);
}

async function findPossibleRepeat(
  call: Call,
  judged: Ruling,
  input: JsonObject,
  situation: Known,
  deps: CallDeps,
): Promise<
  Pick<Ruling, 'seenGists' | 'mayCorrect' | 'earlier' | 'isOvertaken' | 'warning'> & { readonly duplicates?: Warning }
> {
  const own = situation.action?.state;
  const { agent, given, identity } = call;
  const { session, tool } = given;
  const gists = [...new Set([given.input, input].flatMap((each) => describeGist(call, judged, each).gist ?? []))];
  const corrections = await findOtherCorrections(call, judged, situation, deps);
  if (gists.length === 0 && corrections.seen === undefined) return {};
  // Two edited calls that are claimed at once each move to the other's group, so check the one being left too.
  const storedGist = own?.draft.call.retryGroup === undefined ? undefined : digestEditedGist(own.draft);
  if (storedGist !== undefined && !gists.includes(storedGist)) gists.push(storedGist);
  const alike = (await deps.store.toolCalls.listOfGists(gists)).map(({ state }) => state);
  const startedIds = alike.filter(hasStarted).map(({ requestId }) => requestId);
  const seen = {
    seenGists: { gists, startedIds, session: corrections.seen },
    ...(corrections.seen !== undefined && { mayCorrect: true as const }),
  };

  const others = selectRepeatable([...alike, ...corrections.others], Date.now()).filter((other) => {
    if (other.draft.call.identity === identity) return false;
    // An approver has changed the other call into this one, so the two are duplicate calls.
    if (identifyCall(agent, { session, tool, input: getArguments(other.draft) }) === identity) return false;
    if (!needsWarning(other, input, judged.concerns)) return false;
    // The first call does not become a repeat because a second one waits.
    return own === undefined || other.createdAtMs < own.createdAtMs || hasStarted(other);
  });
  if (others.length === 0) return seen;
  // The model is only told about calls from its own conversation.
  const inSession = others.filter(({ draft }) => draft.call.sessionId === call.sessionId);
  return {
    ...seen,
    warning: call.entrance.offersLater && adviseOnRemarks(given),
    duplicates: toDuplicateWarning(others, toQuestion(call, judged)),
    earlier: inSession.length === 0 ? undefined : summarizeEarlier(inSession),
    isOvertaken: own !== undefined && getCallStatus(own) === 'approved' && isOvertaken(own, others),
  };
}

/** A key and `repeatable: true` say in their own way what may run twice. The relay's keys only name its messages. */
async function findOtherCorrections(
  { given, question }: Call,
  { retryGroup }: Ruling,
  { action, followsDraft }: Known,
  { store }: CallDeps,
): Promise<OtherCorrections> {
  const isCompared = retryGroup !== undefined || (given.key === undefined && given.repeatable !== true);
  const mayCorrect = followsDraft === true || action?.state.draft.call.mayCorrect === true;
  if (!isCompared || !mayCorrect) return { others: [] };
  const own = action === undefined ? { input: given.input, madeAtMs: Date.now() } : toCorrection(action.state);
  return readOtherCorrections({ ...own, run: question.run ?? '', tool: given.tool }, store.toolCalls);
}

/** Compares the facts of a call with those on which its approval rests, or will rest. */
async function findChangedFacts(
  call: Call,
  ruling: Ruling,
  situation: Known,
  { store: { callLog } }: CallDeps,
): Promise<{ readonly changedFacts: FactChange[]; readonly warning: string | undefined } | undefined> {
  const earlier = findJudgedBefore(call, situation);
  if (earlier === undefined) return undefined;
  const { context = {} } = call.given;
  const shown = [...new Set([...(earlier.draft.call.shownFacts ?? []), ...(ruling.shownFacts ?? [])])];
  if (shown.length === 0 && !hasOnlyRemarks(call.given)) return undefined;

  const id = getApprovalId(earlier);
  const seen = await callLog.listSeenFacts(id);
  const versions = seen.length > 0 ? seen : [(await callLog.getFacts(id)) ?? { context: {} }];
  const changedFacts = versions
    .map((facts) => compareFacts(facts.context, context, shown.length > 0 ? shown : 'all'))
    .find((changes) => changes.length > 0);
  if (changedFacts !== undefined)
    return { changedFacts, warning: adviseOnChanges(changedFacts, await callLog.listFactChanges(id)) };
  // A change that has made a call ask still counts if that request is replaced, as when its approver is disabled.
  const unapproved = situation.action === undefined ? await callLog.listFactChanges(id) : [];
  return unapproved.length === 0 ? undefined : { changedFacts: unapproved, warning: undefined };
}

/** Returns the action whose facts must still hold: the call's own, or the one that its next action replaces. */
function findJudgedBefore({ given }: Call, { action, latest, replaced, progress }: Known): CallRequest | undefined {
  if (action === undefined) {
    if (replaced !== undefined) return replaced.state;
    const isJoined = latest !== undefined && latest.state.requestId === progress.joinedId;
    return isJoined && getCallStatus(latest.state) === 'withdrawn' ? latest.state : undefined;
  }
  if (action.unsaved !== undefined) return undefined;
  const isAsked = action.state.question !== undefined || getCallStatus(action.state) === 'pending';
  // A call that a limit or a pause has delayed runs without its model, which could otherwise notice the change.
  const isDelayed = given.dueId !== undefined || (given.later === true && wasDelayed(action.state.draft));
  return isAsked || isDelayed ? action.state : undefined;
}
