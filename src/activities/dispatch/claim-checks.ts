// The checks between an approval and its claim. Days can pass between the two, in which a tier is lowered, a standing
// approval is withdrawn, or the kind's code changes, so an approval is only honoured if it would still be valid now.
//
// Nothing here writes or uses anything up. A crash leaves no trace, and the same checks can run again before each
// retry. They decide whether an action may run, and play no part in making it run only once.
//
// The order decides which reason people get if several apply. Faults that no approver could repair come first: a bad
// signature, values that no longer fit the kind, a restricted effect, an expiry, a target outside the agent's scope.
// The kind's `check` follows, because it calls another system, and mustn't do that for a forbidden target. A missing
// approval comes last, because it can send the action back to approvers, and they shouldn't be asked about something
// that would be refused anyway.

import type { Action } from '../../contract/action.ts';
import type { ApprovalTerms } from '../../contract/approval/terms.ts';
import type { ErrorCause } from '../../contract/dispatch/error-cause.ts';
import type { AttestationStatement, NonDelegable } from '../../contract/dispatch/non-delegable.ts';
import type { Draft, SignedDraft } from '../../contract/dispatch/draft.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { waiveDefaultMinimum } from '../../policy/approval/approval-rules.ts';
import { toEarlierRejectionError } from '../../policy/approval/earlier-rejection.ts';
import { verifySignedDraft } from '../../policy/dispatch/draft.ts';
import { findObstacle, type ClaimFacts, type Obstacle } from '../../policy/dispatch/obstacle.ts';
import { findRejection } from '../approval/earlier-rejections.ts';
import { mergeRestrictedClasses } from '../../policy/dispatch/non-delegable.ts';
import type { ReadyAction } from '../../kinds/action-parser.ts';
import { parseActionWithItsKind } from '../../kinds/table.ts';
import { checkNamedKind } from '../run/removed-kind.ts';
import { findRequiredAttestations } from './attestation-check.ts';
import { readClaimFacts } from './claim-facts.ts';
import type { ExecutorDeps } from './executor-deps.ts';

export interface DraftToJudge extends SignedDraft {
  readonly declared: readonly NonDelegable[];
  /** Set for `approval: rules`. */
  readonly followsRules?: boolean;
  /** The terms under which people were asked. */
  readonly asked: ApprovalTerms | 'none';
  /** The standing approval that covers the draft, if people were not asked. */
  readonly mandate?: string | undefined;
  /** The run and stage whose agent proposed the draft. A standalone action has none. */
  readonly proposer: Pick<AgentRecord['spec'], 'runId' | 'stage' | 'namedPipeline'> | undefined;
}

export interface ExecutableDraft {
  readonly ok: true;
  readonly action: ReadyAction;
  /** The attestations that its claim uses up. */
  readonly attestations: readonly AttestationStatement[];
}

/** The reason why a draft cannot be executed as approved. Nothing was used up. */
export interface DraftRefusal {
  readonly result:
    | 'verify_failed'
    | 'expired'
    | 'refused_non_delegable'
    | 'revoked'
    | 'run_ended'
    | 'replaced'
    | 'plan_stopped'
    | 'not_covered'
    | 'postponed'
    | 'paused'
    | 'missing_worker'
    | 'rejected';
  readonly error: string;
  readonly errorCause?: ErrorCause;
}

export interface RefusedCheck {
  readonly kind: 'refused';
  readonly refusal: DraftRefusal;
}

export function refused(refusal: DraftRefusal): RefusedCheck {
  return { kind: 'refused', refusal };
}

interface Refused {
  readonly ok: false;
  readonly refusal: DraftRefusal;
}

/** Judges an approved draft before its claim. Stops and limits are checked with the claim. */
export function checkBeforeClaim(
  input: DraftToJudge,
  deps: ExecutorDeps,
  signal: AbortSignal,
): Promise<ExecutableDraft | Refused> {
  return runClaimChecks(input, deps, (action) =>
    action.check({ ...deps, draft: input.draft, signal, isApproved: true }),
  );
}

/** Judges a claimed draft before a retry. Skips the kind's check, which may need the provider that has just failed. */
export function checkBeforeRetry(input: DraftToJudge, deps: ExecutorDeps): Promise<ExecutableDraft | Refused> {
  return runClaimChecks(input, deps, () => Promise.resolve(undefined));
}

async function runClaimChecks(
  input: DraftToJudge,
  deps: ExecutorDeps,
  check: (action: ReadyAction) => Promise<string | undefined>,
): Promise<ExecutableDraft | Refused> {
  const { draft } = input;
  const unverified = await checkSignature(input, deps);
  if (unverified !== undefined) return unverified;
  const action = parseActionWithItsKind(getAction(draft), draft.adjustments);
  if (!action.ok) return createRefusal('verify_failed', action.reason);
  return checkParsedAction(action, input, deps, check);
}

/** Runs the checks that follow the signature and the kind's schemas. `check` stands for the kind's own. */
export async function checkParsedAction(
  action: ReadyAction,
  input: DraftToJudge,
  deps: ExecutorDeps,
  check: (action: ReadyAction) => Promise<string | undefined>,
): Promise<ExecutableDraft | Refused> {
  const { draft } = input;
  // 0.7.0 admitted such actions, and they may still be waiting.
  const rounding = action.explainRounding();
  if (rounding !== undefined) return createRefusal('verify_failed', rounding);
  const lifted = await checkNonDelegableClasses(action, input, deps);
  if (!lifted.ok) return lifted;
  const obstacle = findObstacle(await readFacts(action, input, deps), Date.now());
  if (obstacle?.why === 'expired' || obstacle?.why === 'out_of_scope') return refuseObstacle(obstacle, draft, deps);
  const { removal, unknown } = await checkNamedKind(draft.kind, input.proposer, deps);
  if (removal !== undefined)
    return { ok: false, refusal: { result: 'verify_failed', error: removal, errorCause: { code: 'out_of_scope' } } };
  if (unknown !== undefined) return createRefusal('postponed', unknown);
  const impossible = await check(action);
  if (impossible !== undefined) return createRefusal('verify_failed', impossible);
  const rejected = await findRejection(draft.run, draft.digest, deps.store);
  if (rejected !== undefined)
    return { ok: false, refusal: { result: 'rejected', ...toEarlierRejectionError(rejected) } };
  if (obstacle !== undefined) return refuseObstacle(obstacle, draft, deps);
  return { ok: true, action, attestations: lifted.attestations };
}

/** Refuses an action whose governed run has ended. A standalone action may name any run, so it isn't checked. */
export async function checkProposingRun(
  { proposer }: DraftToJudge,
  deps: ExecutorDeps,
): Promise<DraftRefusal | undefined> {
  if (proposer === undefined) return undefined;
  const { runId } = proposer;
  if (!(await deps.hasRunEnded(runId))) return undefined;
  return {
    result: 'run_ended',
    error: `The action was not executed, because run ${runId} has ended. Start a new run.`,
    errorCause: { code: 'run_ended' },
  };
}

/** Delays an action while nothing could run its activity, because a claim would use up its approval. */
export async function checkWorker(
  draft: Draft,
  { taskQueue }: ReadyAction,
  { hasWorker, store }: ExecutorDeps,
): Promise<DraftRefusal | undefined> {
  if (taskQueue === undefined || (await hasWorker?.(taskQueue)) !== false) return undefined;
  // The claim reports a stop, which may well be why the worker is off.
  if ((await store.claims.findStopOfEffects(draft)) !== undefined) return undefined;
  return {
    result: 'missing_worker',
    error: `No worker is polling the task queue ${taskQueue}. Start your worker in Mandate's namespace.`,
  };
}

/** Refuses the action of a restarted agent if a possible duplicate was approved in its place. */
export async function checkReplacement(draftId: string, { store }: ExecutorDeps): Promise<DraftRefusal | undefined> {
  const id = await store.agents.findReplacementId(draftId);
  return id === undefined ? undefined : refuseReplaced(id);
}

export function refuseReplaced(id: string): DraftRefusal {
  return {
    result: 'replaced',
    error: `The action was not executed, because a possible duplicate (action ${id}) was approved first, and this request didn't warn of it.`,
    errorCause: { code: 'duplicate_approved' },
  };
}

export function explainRevocation({ agent, run }: Pick<Draft, 'agent' | 'run'>): string {
  return `Agent ${agent} was revoked in run ${run}, so its actions are not executed. Start a new run.`;
}

function getAction({ kind, target, payload }: Draft): Action {
  return { kind, target, payload };
}

async function checkSignature({ draft, signature }: SignedDraft, deps: ExecutorDeps): Promise<Refused | undefined> {
  const keys = await deps.keys();
  const check = verifySignedDraft({ keys: keys.byId, draft, signature, now: Date.now() });
  if (check === 'ok') return undefined;
  if (check === 'expired')
    return createRefusal('expired', `Action ${draft.id} expired at ${draft.expiresAt}. Propose the action again.`);
  const reason = `Action ${draft.id} is not executed, because the signature of its record is not valid (${check}). Propose the action again.`;
  return createRefusal('verify_failed', reason);
}

async function checkNonDelegableClasses(
  action: ReadyAction,
  { draft, declared }: DraftToJudge,
  { store, founderKeys }: ExecutorDeps,
): Promise<{ ok: true; attestations: readonly AttestationStatement[] } | Refused> {
  const classes = mergeRestrictedClasses(action.nonDelegable, declared);
  if (classes.length === 0) return { ok: true, attestations: [] };
  const { digest, id: draftId } = draft;
  const found = await findRequiredAttestations({ store, founderKeys, digest, classes, draftId, nowMs: Date.now() });
  if (found.ok) return { ok: true, attestations: found.statements };
  return {
    ok: false,
    refusal: { result: 'refused_non_delegable', error: found.why, errorCause: { code: 'unattested' } },
  };
}

async function readFacts(ready: ReadyAction, input: DraftToJudge, deps: ExecutorDeps): Promise<ClaimFacts> {
  const { draft, declared, asked, mandate } = input;
  const { id: draftId, agent, run, adjustments } = draft;
  const stage = input.proposer?.stage;
  const approved = { draftId, agent, run, action: getAction(draft), declared, ready, asked, mandate, stage };
  const approvalRules = input.followsRules === true ? waiveDefaultMinimum(deps.approvalRules) : deps.approvalRules;
  return readClaimFacts(
    { ...approved, adjustments, expiresAtMs: Date.parse(draft.expiresAt) },
    { ...deps, approvalRules },
  );
}

async function refuseObstacle(obstacle: Obstacle, draft: Draft, { store }: ExecutorDeps): Promise<Refused> {
  const { why, reason, errorCause } = obstacle;
  if (why === 'expired') return createRefusal(why, reason);
  if (why !== 'not_covered') return { ok: false, refusal: { result: 'verify_failed', error: reason, errorCause } };
  // People are not asked about a draft that would be refused anyway.
  const stop = await store.claims.findStopOfEffects(draft);
  return stop?.kind === 'revoked' ? createRefusal('revoked', explainRevocation(draft)) : createRefusal(why, reason);
}

function createRefusal(result: DraftRefusal['result'], error: string): Refused {
  return { ok: false, refusal: { result, error } };
}
