import { parseDecision, salvageRejection, type IncomingDecision } from '../../contract/approval/decision.ts';
import type { RequestMessage } from '../../contract/approval/request-progress.ts';
import { resemblesRejection, type UnknownSignal } from '../../contract/approval/signal-names.ts';
import { MAX_APPROVERS } from '../../contract/approval/terms.ts';
import { canCanonicalize } from '../../contract/canonical.ts';
import { RunOrder } from '../../contract/run/order.ts';
import type { PassInput, PassResult, RunSignal } from '../../contract/run/run-progress.ts';
import { newId } from '../../lib/new-id.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import { describeRefusals, explainUnknownSignal, type RefusedMessage } from '../../policy/approval/refused-signal.ts';
import {
  createClosedRequestAnswer,
  createEmptyChanges,
  type RequestState,
} from '../../policy/approval/request-state.ts';
import { isEnded, type ApprovalState } from '../../policy/approval/state.ts';
import { parseTokenProof, toSignableDecision } from '../../policy/approval/token.ts';
import { placeDecision, type OpenedRequest } from '../../policy/run/place-decision.ts';
import { RunLifecycle } from '../../policy/run/run-lifecycle.ts';
import type { Store } from '../../store/open.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import { listDecisionArrivals } from '../approval/arrival-times.ts';
import { isValidProof } from '../approval/decision-proof.ts';
import { findObjector, recordObjections } from '../approval/objections.ts';
import { signalToContinue } from './continue-run.ts';
import { requireOwnRun, type RunDeps } from './judge-run.ts';

const KNOWN_SIGNALS = ['approve', 'reject', ...RunOrder.options];

// Limits of the decisions that wait in the row of a request, which one activity must judge. Only a flood reaches them.
const MAX_PASSED = { count: MAX_APPROVERS, characters: 512 * 1_024 };

// A proof is tried against the open requests, and against this many ended ones.
const MAX_ENDED_TRIED = 20;

/** A signal with the time of its arrival at the server. */
interface Arrived extends RunSignal {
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
  const signals = await addArrivalTimes(input);
  const results = await Promise.all(signals.map((signal) => placeSignal(signal, requests, store)));
  const refusals = results.filter((each) => 'outcome' in each);
  const placed = results.filter((each) => 'wire' in each);
  for (const id of new Set(placed.map(({ requestId }) => requestId))) {
    const decisions = placed.filter(({ requestId }) => requestId === id);
    refusals.push(...(await passToRequest(id, decisions, call, store)));
  }
  if (refusals.length === 0) return { refusals: [] };

  const authors = await Promise.all(refusals.map((refusal) => findAuthorOfRejection(refusal, requests, deps)));
  const objectors = authors.filter((author) => author !== undefined);
  await recordObjections(runId, objectors, store);
  await store.runs.upsert({ id: runId, seen: Infinity, call: call.call, nowMs: call.nowMs }, (current = run) => {
    const changing = new RunLifecycle(current, call.nowMs, newId);
    for (const refusal of refusals) changing.refuseDecision(refusal);
    return { run: changing.run, facts: changing.facts, answer: null };
  });
  return { refusals: describeRefusals(refusals) };
}

async function addArrivalTimes({ signals, earlierDecisions }: PassInput): Promise<Arrived[]> {
  const hasDecisions = signals.some(({ kind }) => kind !== 'unknown');
  const arrivals = hasDecisions ? (await listDecisionArrivals()).slice(earlierDecisions) : [];
  return signals.map((signal) => {
    const atMs = signal.kind === 'unknown' ? signal.atMs : arrivals.shift();
    return { ...signal, atMs: atMs ?? signal.atMs, isRepeatedByReset: atMs === undefined };
  });
}

async function placeSignal(
  signal: Arrived,
  requests: readonly OpenedRequest[],
  store: Store,
): Promise<Placed | Refusal> {
  const { kind, payload } = signal;
  const invalid = { signal, outcome: 'Invalid' };
  if (kind === 'unknown') return { ...invalid, message: explainUnknownSignal(readSignal(signal).name, KNOWN_SIGNALS) };
  const read = parseDecision(payload, kind);
  if (!read.ok) return { ...invalid, name: kind, message: read.message };
  const { wire } = read;
  const requestId = read.requestId ?? (await findSignedRequest(wire, requests, store));
  const arrivedAtMs = signal.isRepeatedByReset ? undefined : signal.atMs;
  const placement = placeDecision({ verdict: kind, requestId, arrivedAtMs }, requests);
  if ('refusal' in placement) return { ...invalid, name: kind, by: wire.by, message: placement.refusal };
  return { signal, wire, requestId: placement.requestId };
}

/** Returns the name and the payload with which a signal was sent. A payload that is too large has lost the name. */
function readSignal({ kind, payload }: RunSignal): UnknownSignal {
  return kind === 'unknown' ? { name: '', ...(payload as Partial<UnknownSignal>) } : { name: kind, payload };
}

/** Returns the request for which a decision was signed. A proof names it, so the signal need not. */
async function findSignedRequest(
  wire: IncomingDecision,
  requests: readonly OpenedRequest[],
  { tokens }: Store,
): Promise<string | undefined> {
  const proof = parseTokenProof(wire.proof ?? '');
  const token = proof && (await tokens.get(proof.token));
  if (proof === undefined || token === undefined || !canCanonicalize(wire)) return undefined;
  const open = requests.filter(({ endedAtMs }) => endedAtMs === undefined);
  const ended = requests.filter(({ endedAtMs }) => endedAtMs !== undefined).slice(0, MAX_ENDED_TRIED);
  const signed = [...open, ...ended].find(({ requestId }) => {
    const proven = toSignableDecision(requestId, wire);
    return proven !== undefined && isValidProof(proof, proven, token.publicKey);
  });
  return signed?.requestId;
}

/** Saves decisions in the row of their request, and has its workflow judge them. Returns those that it cannot take. */
async function passToRequest(
  id: string,
  decisions: readonly Placed[],
  call: ActivityCall,
  { requests }: Store,
): Promise<Refusal[]> {
  const messages = decisions.map(({ signal: { kind, payload, atMs } }) => ({ kind, payload, atMs }));
  const workflowId = await requests.updateRequest({ id, call: call.call, nowMs: call.nowMs }, (current) => {
    const state = current && addPassed(current.state, messages);
    const saved = state && { state, changes: createEmptyChanges() };
    return { ...saved, createCallerAnswer: () => state?.workflowId ?? null };
  });
  if (workflowId !== null && (await signalToContinue(workflowId))) return [];
  const state = (await requests.get(id))?.state;
  const question = state?.question;
  if (state === undefined || question === undefined) return [];
  // The workflow may have judged the decisions and ended before the signal.
  if (workflowId !== null && question.passed === undefined) return [];
  const isFull = workflowId === null && !isEnded(question.approval);
  const { outcome, message } = isFull ? TOO_MANY : createClosedRequestAnswer(toInboxItem(state, question));
  const isRejected = question.approval.status === 'rejected';
  return decisions
    .filter(({ wire }) => !hasCounted(question.approval, wire))
    .map(({ signal, wire }) => ({
      signal,
      name: wire.verdict,
      by: wire.by,
      requestId: id,
      outcome,
      message,
      isRejected,
    }));
}

const TOO_MANY = {
  outcome: 'Invalid',
  message: 'Too many decisions wait for this request. Send the signal again later.',
};

/** Returns undefined if the request takes no more decisions. */
function addPassed(state: RequestState, messages: readonly RequestMessage[]): RequestState | undefined {
  const { question } = state;
  if (question === undefined || isEnded(question.approval)) return undefined;
  const passed = [...(question.passed ?? []), ...messages];
  if (passed.length > MAX_PASSED.count || JSON.stringify(passed).length > MAX_PASSED.characters) return undefined;
  return { ...state, question: { ...question, passed } };
}

/** Returns whether a decision repeats one that its request has accepted. */
function hasCounted({ accepted }: ApprovalState, wire: IncomingDecision): boolean {
  return accepted.some(({ decision: { by, verdict, decisionId } }) => {
    const isSame = wire.decisionId === undefined ? by === wire.by : decisionId === wire.decisionId;
    return isSame && verdict === wire.verdict;
  });
}

async function findAuthorOfRejection(
  { signal, isRejected }: Refusal,
  requests: readonly OpenedRequest[],
  deps: RunDeps,
): Promise<string | undefined> {
  const { name, payload } = readSignal(signal);
  if (isRejected === true || !resemblesRejection(name)) return undefined;
  const requestId = (await findSignedRequest(salvageRejection(payload).wire, requests, deps.store)) ?? '';
  return findObjector(payload, { requestId, arrivedAtMs: signal.atMs }, deps);
}
