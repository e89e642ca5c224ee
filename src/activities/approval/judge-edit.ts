import type { Action } from '../../contract/action.ts';
import type { EditAdmission } from '../../contract/approval/request.ts';
import type { ApprovalTerms, Approver } from '../../contract/approval/terms.ts';
import type { JsonObject } from '../../contract/json.ts';
import { toCodedReason } from '../../judge/grounds.ts';
import { toNamedSets } from '../../judge/terms.ts';
import type { ToolJudgement } from '../../judge/tool-rules.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { listLevels } from '../../policy/approval/rights.ts';
import { isInSet, listNeededSets } from '../../policy/approval/sets.ts';
import { getArguments, getRequestedInput } from '../../policy/call/call-request.ts';
import { toRuleInput } from '../../policy/dispatch/ruling.ts';
import type { Store } from '../../store/open.ts';
import { checkEditedActionForApproval } from '../dispatch/admission.ts';
import { readStoredGroups } from '../standing-approval.ts';
import { refuseCallEdit } from './call-edit.ts';
import type { SchemaCheck } from './edit-schema.ts';

interface Editing {
  readonly editor: string;
  /** From `readPipelineApprovers`. */
  readonly people: readonly Approver[] | undefined;
  readonly facts: JsonObject | undefined;
  /** Set for the call of a relayed MCP tool. */
  readonly checkSchema: SchemaCheck | undefined;
}

/** Checks an edit against the action's kind or tool, and the rules. A refusal by a kind has no `cause`. */
export function judgeEdit(
  action: Action,
  state: RequestState,
  { editor, people, facts, checkSchema }: Editing,
): EditAdmission {
  const { draft, question } = state;
  const admitted = checkEditedActionForApproval(action, state);
  const invalid = draft && checkSchema?.(getRequestedInput(draft), getArguments({ ...draft, edited: action }));
  if (admitted.ok && invalid !== undefined)
    return { ok: false, reason: invalid, cause: toCodedReason({ because: invalid }) };
  let input = action.payload;
  if (draft?.ruling !== undefined) {
    if (!admitted.ok || admitted.converted === undefined) return admitted;
    input = toRuleInput(action, admitted.converted);
  }
  const approversSuffice =
    people && question && ((edited: ToolJudgement) => willSatisfy(edited, question.approval.terms, editor, people));
  const refusal = refuseCallEdit(draft, input, facts, approversSuffice);
  return refusal === undefined ? admitted : { ok: false, ...refusal };
}

/**
 * Returns the approvers of a judged action, unless the rules alone have chosen them. They have their stored groups,
 * because those in a pipeline are only claims.
 */
export async function readPipelineApprovers(
  { draft, question }: RequestState,
  store: Store,
): Promise<Approver[] | undefined> {
  if (draft?.ruling === undefined || question === undefined) return undefined;
  if (question.converted !== undefined && typeof draft.request.approval !== 'object') return undefined;
  const ids = listLevels(question.approval.terms).flatMap((level) => level.map(({ id }) => id));
  return readStoredGroups(ids, { store });
}

/** Returns whether the request's approval will meet the rules, whoever gives the votes that follow the editor's. */
function willSatisfy(
  edited: ToolJudgement,
  terms: ApprovalTerms,
  editor: string,
  people: readonly Approver[],
): boolean {
  // Unless the rules' own approvers agree, the claim charges the budget.
  if (edited.verdict === 'allow') return true;
  const asked = [...listNeededSets(terms), ...(terms.sets ?? [])];
  const { sets, quorum } = toNamedSets(edited.terms);
  return [...sets, { approvers: people.map(({ id }) => ({ id })), quorum }].every((needed) => {
    const outsiders = people.filter((person) => !isInSet(person, needed));
    if (needed.quorum === 1 && outsiders.every(({ id }) => id !== editor)) return true;
    return asked.some((set) => set.quorum - outsiders.filter((person) => isInSet(person, set)).length >= needed.quorum);
  });
}
