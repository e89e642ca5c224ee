// The executor's part in holding a plan's first step until its reads are fresh (policy/plan/first-step.ts).
import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import { agentWorkflowId } from '../../contract/ids.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import type { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import type { DraftState } from '../../policy/dispatch/draft-state.ts';
import {
  deferForRecheck,
  findAwaitedRecheck,
  getNextLookMs,
  hasStepWaited,
  isGuardedStep,
  isRecheckDue,
  PLAN_WITHDRAWN,
} from '../../policy/plan/first-step.ts';
import { isTooOld } from '../../policy/plan/recheck.ts';
import type { StoredRequest } from '../../store/approval/requests.ts';
import type { Store } from '../../store/open.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import { buildDraftUpdate, buildRequestUpdate } from '../approval/request-change.ts';
import { findLastPause } from '../plan/last-pause.ts';
import { signalToContinue } from '../run/continue-run.ts';

export interface RecheckWait {
  readonly agent: AgentRecord;
  /** The ID of the recheck that a later one has to replace. */
  readonly outdated: string;
}

type RecheckHold = RecheckWait | 'withdrawn';

/** Returns what still holds a step that has asked for a recheck. Its other checks would only disturb the reads. */
export async function findRecheckHold(draft: DraftState, store: Store): Promise<RecheckHold | undefined> {
  if (draft.outdatedRecheck === undefined) return undefined;
  const { draftId } = draft.request;
  const agent = await store.agents.findProposingAgent(draftId);
  if (agent === undefined || !isGuardedStep(agent, draftId)) return 'withdrawn';
  const outdated = findAwaitedRecheck(draft);
  return outdated !== undefined && isRecheckDue(agent, outdated) ? { agent, outdated } : undefined;
}

/** Returns the wait that a first step needs if nothing else prevents its claim. */
export async function findOutdatedRecheck(
  request: RequestState,
  draft: DraftState,
  agent: AgentRecord,
  store: Store,
): Promise<RecheckWait | undefined> {
  const awaited = findAwaitedRecheck(draft);
  const isOutdated =
    awaited === undefined
      ? hasStepWaited(request, draft, agent, Date.now())
      : isRecheckDue(agent, awaited) || (await hasAged(agent, draft.request.action.kind, store));
  return isOutdated ? { agent, outdated: agent.planProgress?.recheck?.id ?? '' } : undefined;
}

/** Returns whether five minutes or a pause have passed since the reads. */
export async function hasAged(agent: AgentRecord, kind: string, store: Store): Promise<boolean> {
  const recheck = agent.planProgress?.recheck;
  if (recheck === undefined || isTooOld(recheck, Date.now())) return true;
  return recheck.lastPause !== (await findLastPause(agent, kind, store)).mark;
}

/** Delays or ends an approved step, unless its request has changed since it was read. */
export async function recordRecheckHold(
  { state, version }: StoredRequest,
  hold: RecheckHold,
  { call, nowMs }: ActivityCall,
  { requests }: Pick<Store, 'requests'>,
): Promise<RequestProgress> {
  const apply = (changing: DraftLifecycle): void =>
    hold === 'withdrawn'
      ? changing.endWithoutExecution('cancelled', PLAN_WITHDRAWN)
      : deferForRecheck(changing, hold.outdated, getNextLookMs(hold.agent, Date.now()));
  const progress = await requests.updateRequest<RequestProgress>({ id: state.requestId, call, nowMs }, (current) =>
    current?.version === version
      ? buildDraftUpdate(current.state, nowMs, apply)
      : buildRequestUpdate(current?.state ?? state, undefined, nowMs),
  );
  if (hold !== 'withdrawn') await wakeForRecheck(hold);
  return progress;
}

/** Wakes `agentRun`, unless it has begun. A failure doesn't matter, because the step asks again at its next look. */
export async function wakeForRecheck({ agent: { spec, planProgress }, outdated }: RecheckWait): Promise<void> {
  if (planProgress?.recheck?.id !== outdated) return;
  await signalToContinue(agentWorkflowId(spec.runId, spec.stage.name)).catch(() => undefined);
}
