import type { Draft } from '../../contract/dispatch/draft.ts';
import { isFullyReversible } from '../../contract/dispatch/kinds.ts';
import type { ReadyAction } from '../../kinds/action-parser.ts';
import { parseActionWithItsKind } from '../../kinds/table.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import {
  hasBegun,
  identifyValues,
  isFromElsewhere,
  isRepeatAccepted,
  toIdenticalAction,
} from '../../policy/dispatch/identical.ts';
import type { ListedStep } from '../../policy/plan/state.ts';
import { isMadeIrreversible, type ActionJudgement } from '../../rules/judge-action.ts';
import type { RepeatTerms } from '../../store/dispatch/claims.ts';
import type { IdentifiedAction } from '../../store/dispatch/identical-actions.ts';
import type { Store } from '../../store/open.ts';
import { digestParsed } from './duplicate-digests.ts';

/** Returns undefined for an action that may be repeated without asking, or whose key decides that. */
export function identifyAction(
  draft: Draft,
  ready: ReadyAction,
  judged: ActionJudgement | undefined,
): IdentifiedAction | undefined {
  const isIrreversible = !isFullyReversible(draft.kind) || isMadeIrreversible(draft.kind, judged);
  return isIrreversible ? identify(draft, ready) : undefined;
}

/** Leaves out the steps for which {@link identifyAction} would return undefined. */
export function identifySteps(steps: readonly ListedStep[]): IdentifiedAction[] {
  return steps.flatMap(({ actionId, step: { action, digest, adjustments, irreversible } }) => {
    const ready = irreversible ? parseActionWithItsKind(action, adjustments) : undefined;
    if (ready?.ok !== true) return [];
    return identify({ id: actionId, kind: action.kind, digest, ...(adjustments && { adjustments }) }, ready) ?? [];
  });
}

/** Returns what the claim checks, because only its transaction is safe from an action that starts at the same time. */
export async function findRepeatTerms(
  own: RequestState,
  draft: Draft,
  ready: ReadyAction,
  judged: ActionJudgement | undefined,
  proposer: AgentRecord,
  store: Store,
): Promise<RepeatTerms | undefined> {
  const action = identifyAction(draft, ready, judged);
  if (action === undefined) return undefined;
  return {
    action,
    since: await store.identicalActions.readFirstStart(proposer.spec.runId),
    isRepeated(request) {
      const other = toIdenticalAction(request);
      return hasBegun(other) && isFromElsewhere(other, proposer) && !isRepeatAccepted(own, request);
    },
  };
}

function identify(
  { id, kind, digest, adjustments }: Pick<Draft, 'id' | 'kind' | 'digest' | 'adjustments'>,
  ready: ReadyAction,
): IdentifiedAction | undefined {
  if (ready.key !== undefined || ready.isRepeatable) return undefined;
  const read = ready.readInput();
  return {
    actionId: id,
    ...identifyValues(digest, read.ok ? digestParsed(kind, read.value) : undefined, { adjustments }),
  };
}
