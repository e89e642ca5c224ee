import type { OutdatedCause } from '../../contract/warning.ts';
import { getTool, isUnclaimed, type CallRequest } from '../../policy/call/call-request.ts';
import type { OutdatedRun } from '../../policy/call/call-state.ts';
import { getCallStatus, hasStarted } from '../../policy/call/call-status.ts';
import { getRunMs, listExecutions } from '../../policy/call/executed-arguments.ts';
import { dependsOnFacts, hasOtherFacts, isResultOld } from '../../policy/call/outdated-result.ts';
import { identifyDuplicate } from '../../store/call/duplicate-calls.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { Store } from '../../store/open.ts';
import { identifyEdited, identifyWithEdits, type Call } from './call.ts';
import type { Progress } from './progress.ts';
import type { Found } from './situation.ts';

/**
 * Decides between the stored result and a new request, for a model's call whose arguments may have run. `chosen` is the
 * latest action of a duplicate call, if that would answer it.
 */
export async function checkEarlierRuns(
  call: Call,
  chosen: StoredCall | undefined,
  { joinedId, replaced }: Progress,
  store: Store,
): Promise<Pick<Found, 'action' | 'outdated'>> {
  const open = chosen !== undefined && isUnclaimed(chosen.state) ? chosen : undefined;
  const isOwnAction = call.given.dueId !== undefined || chosen?.state.requestId === joinedId;
  if (chosen !== undefined && open === undefined && isOwnAction) return { action: chosen };

  const runs = await store.toolCalls.listRuns(call.identity);
  const replayed = await findReplayed(call, runs, store);
  if (replayed !== undefined) return { action: replayed };
  // It was rejected, or the call has yet to read why it failed.
  if (chosen !== undefined && open === undefined && !hasStarted(chosen.state)) return { action: chosen };

  const edited = open ? identifyEdited(call, open.state.draft) : identifyWithEdits(call, replaced?.edits);
  const identity = edited ?? call.identity;
  const compared = edited === undefined ? runs : listExecutions(await store.toolCalls.listRuns(edited), edited);
  const last = compared.findLast(({ state }) => getCallStatus(state) !== 'done') ?? compared.at(-1);
  if (last === undefined) return { action: open };
  if (getCallStatus(last.state) !== 'done') return { action: last };

  const id = last.state.requestId;
  const warnedOf = open?.state.draft.call.outdated;
  if (warnedOf?.id === id && warnedOf.identity === identity) return { action: open };
  const cause = await findOutdatedCause(call, last.state, store);
  if (cause === undefined) return { action: last };
  const outdated: OutdatedRun = { id, identity, cause, at: new Date(getRunMs(last.state)).toISOString() };
  return { action: open, outdated };
}

/** Returns the action that this call ID has requested, has run, or has received the result of. */
async function findReplayed(
  { callId, sessionId }: Call,
  runs: readonly StoredCall[],
  { duplicateCalls }: Store,
): Promise<StoredCall | undefined> {
  if (callId === '' || runs.length === 0) return undefined;
  const own = runs.findLast(({ state }) => [state.draft.call.callId, state.draft.call.firstCallId].includes(callId));
  if (own !== undefined) return own;
  const answeringIds = await duplicateCalls.selectAnswering(
    runs.map(({ state }) => state.requestId),
    identifyDuplicate(sessionId, callId),
  );
  return runs.findLast(({ state }) => answeringIds.includes(state.requestId));
}

async function findOutdatedCause(call: Call, run: CallRequest, store: Store): Promise<OutdatedCause | undefined> {
  const { given } = call;
  if (isResultOld(getRunMs(run), Date.now())) return 'age';
  if (await hasToolRunSince(call, run, store)) return 'other_arguments';
  if (!dependsOnFacts(given)) return undefined;
  const facts = await store.callLog.getFacts(run.requestId);
  return hasOtherFacts(given, facts?.context, run.draft.call.shownFacts) ? 'other_facts' : undefined;
}

/** Returns whether the session has started the tool again after `run`, under its current or its former name. */
export async function hasToolRunSince({ given }: Call, run: CallRequest, { toolCalls }: Store): Promise<boolean> {
  const tools = given.alias === undefined ? [given.tool] : [given.tool, given.alias];
  const since = await toolCalls.listStartedSince(run.draft.request.run, tools, getRunMs(run));
  return since.some((other) => other.requestId !== run.requestId && tools.includes(getTool(other.draft)));
}
