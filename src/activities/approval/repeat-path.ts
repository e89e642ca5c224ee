import type { AgentRecord } from '../../policy/agent/record.ts';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import { prependWarning } from '../../policy/approval/warnings.ts';
import { toRepeatError, warnOfIdentical, warnOfLaterRepeats } from '../../policy/dispatch/identical-text.ts';
import {
  hasBegun,
  listLaterRepeatIds,
  listNamedInPlan,
  selectAcceptableIds,
  type IdenticalAction,
} from '../../policy/dispatch/identical.ts';
import { findCurrentStep, listRemainingSteps, type CurrentStep } from '../../policy/plan/progress.ts';
import { wouldVotesApprove } from '../../policy/plan/votes.ts';
import { identifyAction, identifySteps } from '../dispatch/repeats.ts';
import type { NewAction } from './action-request.ts';
import { choosePath } from './choose-path.ts';
import { findEntitled } from './current-rights.ts';
import type { Caution } from './caution.ts';
import type { ApprovalPath, RequestDeps } from './request-deps.ts';

/** How an agent's action compares with the actions of other runs. */
export interface Repeats {
  readonly identical: readonly IdenticalAction[];
  /** Those of them that an earlier approval has named. */
  readonly acceptedIds: readonly string[];
  /** The first that has started without being named. The action then needs a request. */
  readonly unaccepted?: IdenticalAction;
  /** The plan's later steps that are repeats too, on which that request also decides. */
  readonly later: readonly { readonly number: number; readonly title: string; readonly ids: readonly string[] }[];
}

const NO_REPEATS: Repeats = { identical: [], acceptedIds: [], later: [] };

export async function findRepeats(proposed: NewAction, nowMs: number, deps: RequestDeps): Promise<Repeats> {
  const { draft, admitted, judged, proposer } = proposed;
  const action = proposer && identifyAction(draft, admitted.ready, judged);
  if (proposer === undefined || action === undefined) return NO_REPEATS;
  const identical = (await deps.store.identicalActions.map([action], proposer)).get(draft.id) ?? [];
  if (identical.length === 0) return NO_REPEATS;

  const current = findCurrentStep(proposer);
  const step = current?.actionId === draft.id ? current : undefined;
  const named = step === undefined ? [] : await listNamedIds(proposed, step, proposer, nowMs, deps);
  const acceptedIds = identical.map(({ actionId }) => actionId).filter((id) => named.includes(id));
  const unaccepted = identical.find((other) => hasBegun(other) && !named.includes(other.actionId));
  if (unaccepted === undefined) return { identical, acceptedIds, later: [] };
  return { identical, acceptedIds, unaccepted, later: step === undefined ? [] : await listLater(proposer, deps) };
}

/** A repeat needs a request, and any request names the identical actions. */
export function toRepeatCaution(repeats: Repeats): Caution {
  return { mustAsk: repeats.unaccepted !== undefined, explain: (path) => addRepeatWarning(path, repeats) };
}

function addRepeatWarning(path: ApprovalPath, { identical, acceptedIds, unaccepted, later }: Repeats): ApprovalPath {
  if (path.kind === 'refused' && unaccepted !== undefined && path.errorCause === undefined) {
    const { error, errorCause } = toRepeatError(unaccepted);
    return { ...path, reason: `${error} ${path.reason}`, errorCause };
  }
  const text = warnOfIdentical(identical, 'action');
  if (path.kind !== 'asked' || text === undefined) return path;

  const unnamed = identical.filter(({ actionId }) => !acceptedIds.includes(actionId));
  const warning = {
    code: 'similar_action',
    text: later.length === 0 ? text : `${text} ${warnOfLaterRepeats(later)}`,
    ids: selectAcceptableIds(unnamed.filter(hasBegun)),
    dueIds: selectAcceptableIds(unnamed.filter((other) => !hasBegun(other))),
    ...(later.length > 0 && { laterIds: later.flatMap(({ ids }) => ids) }),
  } as const;
  return { ...path, question: prependWarning(path.question, warning) };
}

/** Returns the actions that the step's plan has named, or a request of an earlier step whose votes are enough for it. */
async function listNamedIds(
  proposed: NewAction,
  step: CurrentStep,
  { spec, stepList }: AgentRecord,
  nowMs: number,
  deps: RequestDeps,
): Promise<string[]> {
  const inPlan = listNamedInPlan(step);
  const decided = await deps.store.identicalActions.listDecidedSteps(spec.runId, stepList?.id ?? '', step.number);
  const asked = decided.filter(hasAcceptedLaterSteps);
  if (asked.length === 0) return inPlan;

  const own = await choosePath({ ...proposed, mustAsk: true, checked: {} }, nowMs, deps);
  if (own.kind !== 'asked') return inPlan;
  const terms = { ...own.question.approval, entitled: await findEntitled(own.question, deps) };
  const enough = asked.filter(({ question }) => question && wouldVotesApprove(question.approval, terms, step.number));
  return [...inPlan, ...enough.flatMap(listLaterRepeatIds)];
}

function hasAcceptedLaterSteps(request: ActionRequest): boolean {
  return request.question?.approval.status === 'approved' && listLaterRepeatIds(request).length > 0;
}

async function listLater(record: AgentRecord, { store }: RequestDeps): Promise<Repeats['later']> {
  const agent = await store.agents.withSteps(record);
  const [, ...steps] = listRemainingSteps(agent);
  const identical = await store.identicalActions.map(identifySteps(steps), agent);
  return steps.flatMap((listed) => {
    const named = listNamedInPlan(listed);
    const ids = selectAcceptableIds(identical.get(listed.actionId) ?? []).filter((id) => !named.includes(id));
    const number = (agent.stepList?.steps.indexOf(listed) ?? 0) + 1;
    return ids.length === 0 ? [] : { number, title: listed.step.title, ids };
  });
}
