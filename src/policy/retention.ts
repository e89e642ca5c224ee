import { z } from 'zod';
import type { Action } from '../contract/action.ts';
import { TOOL_CALL } from '../contract/call/call.ts';
import { createSecondsSchema } from '../contract/seconds-schema.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { AgentRepository } from '../contract/run/pipeline.ts';
import type { RunInput } from '../contract/run/run.ts';
import type { ProposalAnswer } from './agent/proposal.ts';
import type { AgentRecord } from './agent/record.ts';
import type { ApprovalQuestion, RequestState } from './approval/request-state.ts';
import { TAKEN_BACK, takesBack, type Vote, type ApprovalState } from './approval/state.ts';
import type { CallState } from './call/call-state.ts';
import { toActionError } from './dispatch/action-error.ts';
import type { DraftState } from './dispatch/draft-state.ts';
import type { ActionRuling } from './dispatch/ruling.ts';
import { isLegacyGiveBack } from './legacy-sentences.ts';
import type { StageRecord } from './run/record.ts';

const DAY = 86_400;

// A unit is required, because "30" would mean seconds, and delete nearly everything.
const Keep = z.union(
  [
    z.literal('never'),
    z
      .string()
      .regex(/[a-z]$/)
      .pipe(createSecondsSchema(1, 36_500 * DAY) as z.ZodType<number, string>),
  ],
  'the retention must be a duration such as 7d, or never',
);

/** How long ended things are kept, in seconds. */
export const Retention = z.strictObject({
  workspaces: Keep.optional(),
  sessions: Keep.optional(),
  content: Keep.optional(),
});
export type Retention = z.infer<typeof Retention>;

const DEFAULT_SECONDS: Record<keyof Retention, number> = {
  workspaces: 7 * DAY,
  sessions: 30 * DAY,
  content: 400 * DAY,
};

/** Selects what began at or after `from`, and ended before `before`. */
export interface RetentionPeriod {
  readonly from: string;
  readonly before: string;
}

/** Returns what is due, or undefined for `never`. A default spares everything that began before `defaultsSince`. */
export function findDuePeriod(
  retention: Retention,
  part: keyof Retention,
  defaultsSince: string,
  nowMs: number,
): RetentionPeriod | undefined {
  const given = retention[part];
  if (given === 'never') return undefined;
  const before = new Date(nowMs - (given ?? DEFAULT_SECONDS[part]) * 1_000).toISOString();
  return { from: given === undefined ? defaultsSince : '', before };
}

/** Replaces a title or a reason that retention has removed. */
export const REMOVED = 'Removed by retention';

const REMOVED_ERROR = toActionError('other', REMOVED);

/** Removes titles, payloads and reasons. Ids, people, kind, target, digests, outcome and times stay. */
export function emptyRequest({ question, draft, ...identity }: RequestState): RequestState {
  return {
    ...identity,
    ...omitUndefined({ question: question && emptyQuestion(question), draft: draft && emptyDraft(draft) }),
  };
}

function emptyQuestion({
  subject,
  approval,
  lastRefusal: _refusal,
  withdrawal: _withdrawal,
  warnings: _warnings,
  grounds: _grounds,
  converted: _converted,
  ...question
}: ApprovalQuestion): ApprovalQuestion {
  const { risk: _risk, ...about } = subject;
  const emptyVote = (vote: Vote): Vote => ({ ...vote, ...emptyReason(approval, vote) });
  return {
    ...question,
    subject: { ...about, title: REMOVED, context: {} },
    approval: {
      ...approval,
      terms: { ...approval.terms, action: emptyAction(approval.terms.action) },
      action: emptyAction(approval.action),
      approvals: approval.approvals.map(emptyVote),
      rejections: approval.rejections.map(emptyVote),
      accepted: approval.accepted.map(({ decision: { edits: _edits, ...decision }, atMs }) => ({
        decision: { ...decision, ...emptyReason(approval, decision) },
        atMs,
      })),
    },
  };
}

/** Keeps Mandate's own words at the start of a take-back. */
function emptyReason(approval: ApprovalState, vote: Omit<Vote, 'atMs'>): Pick<Vote, 'reason'> {
  const { decisionId, reason } = vote;
  if (reason === undefined) return {};
  const isRejection = approval.rejections.some((each) => each.decisionId === decisionId);
  if (!isRejection || !takesBack(approval, vote)) return { reason: REMOVED };
  return reason === TAKEN_BACK ? {} : { reason: `${TAKEN_BACK}: ${REMOVED}` };
}

function emptyDraft({
  summary: _summary,
  request,
  edited,
  call,
  adjustments: _adjustments,
  charges: _charges,
  ...draft
}: DraftState): DraftState {
  const { reason: _reason, concern: _concern, found: _found, ...kept } = request;
  return {
    ...draft,
    // The error of a rejection quotes the reason of an approver or a rule.
    ...(draft.status === 'rejected' && REMOVED_ERROR),
    ...(edited && { edited: emptyAction(edited) }),
    ...(call && { call: emptyCall(call) }),
    ...(draft.step && { step: { ...draft.step, title: REMOVED } }),
    ...(draft.ruling && { ruling: emptyRuling(draft.ruling) }),
    ...(draft.finalRuling && { finalRuling: emptyRuling(draft.finalRuling) }),
    ...(request.action.kind === TOOL_CALL && emptyOutcome(draft)),
    request: { ...kept, title: REMOVED, action: emptyAction(request.action) },
  };
}

function emptyRuling({ rules: _rules, contextDigest: _digest, ...ruling }: ActionRuling): ActionRuling {
  return { ...ruling, converted: {} };
}

/** The identity stays, so that a repeated call is still answered and not executed. */
function emptyCall({
  concern: _concern,
  concerns: _concerns,
  note: _note,
  rules: _rules,
  followed: _followed,
  waiters: _waiters,
  grounds: _grounds,
  question,
  ...others
}: CallState): CallState {
  const { edits: _edits, contextDigest: _digest, repeatConcern: _repeat, warning: _warning, ...call } = others;
  return { ...call, because: REMOVED, question: { title: REMOVED, requester: question.requester } };
}

/** Removes what a tool has returned, and texts that may quote its arguments. */
function emptyOutcome(outcome: Pick<DraftState, 'receipt' | 'error' | 'errorCause'>): Partial<DraftState> {
  const hasText = outcome.error !== undefined && !isLegacyGiveBack(outcome);
  return { ...(outcome.receipt && { receipt: {} }), ...(hasText && REMOVED_ERROR) };
}

/** Returns whether retention has removed the arguments and the result of a call. */
export function isErased({ because, grounds }: CallState): boolean {
  // A rule's own reason has grounds, whatever it says.
  return grounds === undefined && because === REMOVED;
}

function emptyAction(action: Action): Action {
  return { ...action, payload: {} };
}

/** Removes the texts from the answer to a decision, an order or a settlement. The outcome stays. */
export function emptyProofAnswer({
  refusedEdit: _edit,
  ...answer
}: {
  readonly pause?: object;
  readonly refusedEdit?: object;
}): object {
  return { ...answer, message: REMOVED, ...(answer.pause && { pause: { ...answer.pause, reason: REMOVED } }) };
}

export function emptyProposalAnswer(answer: ProposalAnswer): ProposalAnswer {
  if (answer.outcome === 'refused') return { outcome: 'refused', reason: REMOVED };
  return { outcome: 'accepted', draftId: answer.draftId };
}

/** Removes the inputs of a run, and the stages of its pipeline with their objectives. */
export function emptyRunInput({
  pipeline: { title: _title, description: _description, ...pipeline },
  ...input
}: RunInput): RunInput {
  return { ...input, inputs: {}, pipeline: { ...pipeline, inputs: {}, variables: {}, stages: [] } };
}

export function emptyStage({ entries: _entries, note: _note, summary: _summary, ...stage }: StageRecord): StageRecord {
  return { ...stage, outputs: {}, ...(stage.error !== undefined && { error: REMOVED }) };
}

/** Keeps what the track record of an agent needs. */
export function emptyAgent(agent: AgentRecord): AgentRecord {
  const { spec, phase, status, requestId, plansMade, hasRecovered, isStruck, hasWorked, artifacts, conduct } = agent;
  const revocation = agent.revocation && { ...agent.revocation, ...(agent.coding && { reason: REMOVED }) };
  const { plan: _plan, task: _task, repository, ...others } = spec.stage;
  const stage = { ...others, ...(repository && { repository: emptyRepository(repository) }) };
  return {
    phase,
    status,
    requestId,
    plansMade,
    hasRecovered,
    isStruck,
    hasWorked,
    artifacts,
    conduct,
    findings: [],
    baseline: {},
    lastErrors: [],
    acknowledged: [],
    ...omitUndefined({ usage: agent.usage, revocation }),
    spec: { ...spec, inputs: {}, names: {}, stage: { ...stage, agent: { ...stage.agent, objective: REMOVED } } },
  };
}

/** Removes the texts from GitHub. The ids of the comments stay, so that no later task answers them again. */
function emptyRepository({ feedback, issue, ...repository }: AgentRepository): AgentRepository {
  return {
    ...repository,
    ...(feedback && { feedback: { ...feedback, files: [] } }),
    ...(issue && { issue: { ...issue, files: [] } }),
  };
}
