import { isDeepStrictEqual } from 'node:util';
import { parseDecision, type IncomingDecision } from '../../contract/approval/decision.ts';
import { MAX_APPROVERS } from '../../contract/approval/terms.ts';
import { RunOrder } from '../../contract/run/order.ts';
import type { PassInput, PassResult, RunSignal } from '../../contract/run/run-progress.ts';
import { newId } from '../../lib/new-id.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import { toSentSignal } from '../../policy/approval/objecting-signal.ts';
import { describeRefusals, explainUnknownSignal, type RefusedMessage } from '../../policy/approval/refused-signal.ts';
import { createClosedRequestAnswer, type RequestState } from '../../policy/approval/request-state.ts';
import { isEnded, type ApprovalState } from '../../policy/approval/state.ts';
import { placeDecision, type OpenedRequest } from '../../policy/run/place-decision.ts';
import { RunLifecycle } from '../../policy/run/run-lifecycle.ts';
import type { PassedDecision } from '../../store/approval/passed-decisions.ts';
import type { Store } from '../../store/open.ts';
import { groupByKey } from '../../values/group-by.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import { listDecisionArrivals } from '../approval/arrival-times.ts';
import { findObjectors } from '../approval/find-objectors.ts';
import { saveRunObjections } from '../approval/objections.ts';
import { findSignedRequest } from '../approval/signed-request.ts';
import { signalToContinue } from './continue-run.ts';
import { requireOwnRun, type RunDeps } from './judge-run.ts';

const KNOWN_SIGNALS = ['approve', 'reject', ...RunOrder.options];

// Limits of the decisions that wait for a request, which one activity must judge. Only a flood reaches them.
const MAX_PASSED = { count: MAX_APPROVERS, characters: 512 * 1_024 };

// A proof is tried against the open requests, and against this many ended ones.
const MAX_ENDED_TRIED = 20;

/** A signal with the time of its arrival at the server. */
interface Arrived extends RunSignal {
  /** The same in each attempt. */
  readonly id: string;
  readonly isRepeatedByReset: boolean;
}

/** A decision with the request that it is for. */
interface Placed {
  readonly signal: Arrived;
  readonly wire: IncomingDecision;
  readonly requestId: string;
}

interface Refusal extends RefusedMessage {
  readonly signal: Arrived;
  /** The request has been rejected all the same, so a rejection is no objection. */
  readonly isRejected?: boolean;
}

/**
 * Passes the decisions that were sent to a run to its requests, which judge them. Records those that no request takes.
 * A repeated call chooses the same requests, and these count an equal decision once.
 */
export async function passDecisions(
  input: PassInput,
  runId: string,
  call: ActivityCall,
  deps: RunDeps,
): Promise<PassResult> {
  const { store } = deps;
  const run = await requireOwnRun(runId, call, store);
  const requests = await store.requests.listOpened(runId);
  const signals = await addArrivalTimes(input, call);
  const results = await Promise.all(signals.map((signal) => placeSignal(signal, requests, store)));
  const refusals = results.filter((each) => 'outcome' in each);
  const placed = results.filter((each) => 'wire' in each);
  for (const [id, decisions] of groupByKey(placed, ({ requestId }) => requestId))
    refusals.push(...(await passToRequest(id, decisions, store)));
  if (refusals.length === 0) return { refusals: [] };

  const requestIds = listTriedRequests(requests);
  const finding = refusals
    .filter(({ isRejected }) => isRejected !== true)
    .map(({ signal }) =>
      findObjectors(toSentSignal(signal), { arrivedAtMs: signal.atMs, requestIds, run: runId }, deps),
    );
  await saveRunObjections(runId, (await Promise.all(finding)).flat(), store);
  await store.runs.upsert({ id: runId, seen: Infinity, call: call.call, nowMs: call.nowMs }, (current = run) => {
    const changing = new RunLifecycle(current, call.nowMs, newId);
    for (const refusal of refusals) changing.refuseDecision(refusal);
    return { run: changing.run, facts: changing.facts, answer: null };
  });
  return { refusals: describeRefusals(refusals) };
}

async function addArrivalTimes({ signals, earlierDecisions }: PassInput, { call }: ActivityCall): Promise<Arrived[]> {
  const hasDecisions = signals.some(({ kind }) => kind !== 'unknown');
  const arrivals = hasDecisions ? (await listDecisionArrivals()).slice(earlierDecisions) : [];
  return signals.map((signal, index) => {
    const atMs = signal.kind === 'unknown' ? signal.atMs : arrivals.shift();
    const id = `${String(earlierDecisions + index).padStart(6, '0')}/${call}`;
    return { ...signal, id, atMs: atMs ?? signal.atMs, isRepeatedByReset: atMs === undefined };
  });
}

async function placeSignal(
  signal: Arrived,
  requests: readonly OpenedRequest[],
  store: Store,
): Promise<Placed | Refusal> {
  const { kind, payload } = signal;
  const invalid = { signal, outcome: 'Invalid' };
  if (kind === 'unknown')
    return { ...invalid, message: explainUnknownSignal(toSentSignal(signal).name, KNOWN_SIGNALS) };
  const read = parseDecision(payload, kind);
  if (!read.ok) return { ...invalid, name: kind, message: read.message };
  const { wire } = read;
  const requestId = read.requestId ?? (await findSignedRequest(wire, listTriedRequests(requests), store));
  const arrivedAtMs = signal.isRepeatedByReset ? undefined : signal.atMs;
  const placement = placeDecision({ verdict: kind, requestId, arrivedAtMs, listed: signal.listed }, requests);
  if ('refusal' in placement) return { ...invalid, name: kind, by: wire.by, message: placement.refusal };
  return { signal, wire, requestId: placement.requestId };
}

/** Returns the requests against which a proof is tried. */
function listTriedRequests(requests: readonly OpenedRequest[]): string[] {
  const open = requests.filter(({ endedAtMs }) => endedAtMs === undefined);
  const ended = requests.filter(({ endedAtMs }) => endedAtMs !== undefined).slice(0, MAX_ENDED_TRIED);
  return [...open, ...ended].map(({ requestId }) => requestId);
}

/** Saves decisions for their request, and has its workflow judge them. Returns those that it cannot take. */
async function passToRequest(requestId: string, decisions: readonly Placed[], store: Store): Promise<Refusal[]> {
  const state = (await store.requests.get(requestId))?.state;
  if (state?.question === undefined || isEnded(state.question.approval)) return refuseClosed(decisions, state);
  const fitting = selectFitting(decisions, await store.passedDecisions.list(requestId));
  const refusals = decisions.filter((each) => !fitting.includes(each)).map((each) => toRefusal(each, TOO_MANY));
  if (fitting.length === 0) return refusals;
  await store.passedDecisions.add(requestId, fitting.map(toPassedDecision));
  if (await signalToContinue(state.workflowId)) return refusals;

  // The workflow has ended since, before or after it has judged them.
  const left = (await store.passedDecisions.list(requestId)).map(({ id }) => id);
  await store.passedDecisions.remove(requestId, left);
  const unjudged = fitting.filter(({ signal }) => left.includes(signal.id));
  return [...refusals, ...refuseClosed(unjudged, (await store.requests.get(requestId))?.state)];
}

const TOO_MANY = {
  outcome: 'Invalid',
  message: 'Too many decisions are queued for this request. Send the signal again later.',
};

function selectFitting(decisions: readonly Placed[], waiting: readonly PassedDecision[]): Placed[] {
  const earlier = waiting.filter(({ id }) => !decisions.some(({ signal }) => signal.id === id));
  let characters = JSON.stringify(earlier).length;
  const fitting: Placed[] = [];
  for (const decision of decisions) {
    const { length } = JSON.stringify(toPassedDecision(decision));
    if (earlier.length + fitting.length >= MAX_PASSED.count || characters + length > MAX_PASSED.characters) continue;
    characters += length;
    fitting.push(decision);
  }
  return fitting;
}

function toPassedDecision({ signal: { id, kind, payload, atMs } }: Placed): PassedDecision {
  return { id, message: { kind, payload, atMs } };
}

/** Refuses the decisions for a closed request, except those that it has counted before. */
function refuseClosed(decisions: readonly Placed[], state: RequestState | undefined): Refusal[] {
  if (state?.question === undefined) return [];
  const { approval } = state.question;
  const answer = createClosedRequestAnswer(toInboxItem(state, state.question));
  return decisions
    .filter(({ wire }) => !hasCounted(approval, wire))
    .map((each) => ({ ...toRefusal(each, answer), isRejected: approval.status === 'rejected' }));
}

function toRefusal({ signal, wire, requestId }: Placed, { outcome, message }: RefusedMessage): Refusal {
  return { signal, name: wire.verdict, by: wire.by, requestId, outcome, message };
}

function hasCounted({ accepted }: ApprovalState, wire: IncomingDecision): boolean {
  return accepted.some(({ decision: { by, verdict, decisionId, edits } }) => {
    const isSame = wire.decisionId === undefined ? by === wire.by : decisionId === wire.decisionId;
    return isSame && verdict === wire.verdict && isDeepStrictEqual(edits, wire.edits);
  });
}
