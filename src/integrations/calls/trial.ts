// A trial is a real call. It passes the gate in a transaction that is rolled back, without Temporal, and the part of
// the worker that would open its request runs in place.

import { findPathForUncoveredDraft } from '../../activities/approval/approval-path.ts';
import type { ApprovalPath } from '../../activities/approval/request-deps.ts';
import { rehearseFor, savePath, type TrialDeps } from '../../activities/dispatch/trial-deps.ts';
import {
  describeSessionStop,
  describeTriedAction,
  describeUnaskable,
} from '../../activities/dispatch/trial-outcome.ts';
import type { CallAnswer } from '../../contract/call/call.ts';
import type { TrialOutcome } from '../../contract/call/trial.ts';
import { listDefaultApprovers } from '../../policy/approval/default-approvers.ts';
import type { Store } from '../../store/open.ts';
import { createCall, type Call } from './call.ts';
import type { CallDeps } from './deps.ts';
import { passGate, takeStep } from './pass-gate.ts';
import type { Ruling } from './ruling.ts';
import { NO_TEMPORAL } from './workflow.ts';

/** The entrance mustn't use a store. */
export type CallTrial = Pick<Call, 'agent' | 'given' | 'entrance'>;

interface Passage {
  readonly answer: CallAnswer;
  /** The last one, if the rules were asked. */
  readonly ruling: Ruling | undefined;
  /** The last one that a worker would have chosen. */
  readonly path: ApprovalPath | undefined;
  /** The actions that only exist in the trial. */
  readonly createdIds: ReadonlySet<string>;
}

// After `ready`, a client looks up its facts and calls again, as it must for an approver's edits.
const MAX_CALLS = 3;

/** Returns what would happen to a call now. `viewer` is the store of the person who asks. */
export async function tryAtGate(trial: CallTrial, viewer: Store, settings: CallDeps): Promise<TrialOutcome> {
  const call = createCall({ ...trial, connection: {} }, listDefaultApprovers(settings));
  // Reading a command can be slow, and the entrance remembers it, so this keeps the transaction brief.
  await call.entrance.judge(call.given.input);
  return rehearseFor(viewer, settings, async (deps) => describePassage(call, await pass(call, deps), deps.store));
}

async function pass(first: Call, trialDeps: TrialDeps): Promise<Passage> {
  const { store } = trialDeps;
  // A client waits for its tool's turn, so the answer that matters is the one that it gets then.
  const toolTurns = { ...store.toolTurns, get: async () => undefined, replace: async () => true };
  const deps = { ...trialDeps, store: { ...store, toolTurns }, client: NO_TEMPORAL };
  const createdIds = new Set<string>();
  let ruling: Ruling | undefined;
  let path: ApprovalPath | undefined;
  const take: typeof takeStep = async (step, ...rest) => {
    if ('ruling' in step) ruling = step.ruling ?? ruling;
    const waiting = step.do === 'wait' && step.action.unsaved === undefined ? step.action.state : undefined;
    const found = waiting && (await findPathForUncoveredDraft(waiting, Date.now(), trialDeps));
    if (waiting !== undefined && found !== undefined) {
      path = found;
      await savePath(waiting, found, deps.store);
      return 'changed';
    }
    const result = await takeStep(step, ...rest);
    if (step.do === 'create' && result !== 'changed' && 'state' in result) createdIds.add(result.state.requestId);
    return result;
  };
  for (let call = first, count = 1; ; count += 1) {
    const { answer } = await passGate(call, deps, take);
    if (answer.status !== 'ready' || count === MAX_CALLS) return { answer, ruling, path, createdIds };
    call = { ...call, given: { ...call.given, edits: answer.edits } };
  }
}

async function describePassage(call: Call, passage: Passage, store: Store): Promise<TrialOutcome> {
  const { answer, ruling, path, createdIds } = passage;
  const action = answer.id === undefined ? undefined : await store.toolCalls.get(answer.id);
  const requestId = action === undefined || createdIds.has(action.state.requestId) ? undefined : answer.id;
  const earlier = { because: '', requestId };
  switch (answer.status) {
    case 'stopped': {
      const { stop } = await store.agentSessions.getStatus(call.sessionId);
      return stop ? describeSessionStop(stop) : { outcome: 'refused', cause: 'other', because: answer.message };
    }
    case 'denied':
      return ruling === undefined
        ? { outcome: 'refused', cause: 'other', because: answer.message }
        : { outcome: 'refused', cause: 'rules', because: ruling.because, grounds: ruling.grounds };
    case 'conflict':
      return { outcome: 'refused', cause: 'key_taken', ...earlier };
    case 'rejected':
      return { outcome: 'refused', cause: 'rejected', ...earlier };
    case 'done':
      return { outcome: 'duplicate', cause: 'done', ...earlier };
    case 'unknown':
      return { outcome: 'duplicate', cause: 'outcome_unknown', ...earlier };
    case 'run':
    case 'ready':
    case 'waiting':
    case 'failed': {
      const isBusy = answer.status === 'ready' || (answer.status === 'waiting' && answer.waitsFor === 'call');
      if (isBusy) return { outcome: 'waits', cause: 'busy', ...earlier };
      if (action === undefined) return { outcome: 'refused', cause: 'other', because: '' };
      const outcome =
        describeUnaskable(path) ?? (await describeTriedAction(action.state, ruling ?? action.state.draft.call, store));
      const isOpen = outcome.outcome === 'asks' && requestId !== undefined;
      return { ...outcome, requestId, ...(isOpen && { cause: 'open_request' }) };
    }
  }
}
