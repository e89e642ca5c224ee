import type { EarlierAction } from '../../contract/agent/protocol.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Draft } from '../../contract/dispatch/draft.ts';
import type { ReadyAction } from '../../kinds/action-parser.ts';
import type { RuleInput } from '../../kinds/rule-input.ts';
import { parseActionWithItsKind } from '../../kinds/table.ts';
import type { ActionRequest, RequestState } from '../../policy/approval/request-state.ts';
import { digestGist } from '../../policy/call/remarks.ts';
import {
  OPEN_OR_DONE,
  STARTED_STATUSES,
  digestKey,
  isStalled,
  pickKeyHolder,
} from '../../policy/dispatch/action-key.ts';
import { readAdjustmentsField } from '../../policy/dispatch/adjustments.ts';
import { currentAction, isBeforeClaim, type DuplicateDigests } from '../../policy/dispatch/draft-state.ts';
import { toRuleInput } from '../../policy/dispatch/ruling.ts';
import type { Store } from '../../store/open.ts';

/** `key` works for any kind. Without one, only the actions that the rules judge have gists. */
export function digestForDuplicates(draft: Draft, ready: ReadyAction, isRuled: boolean): DuplicateDigests {
  const { kind, run } = draft;
  if (ready.key !== undefined) return { key: digestKey(kind, ready.key) };
  const read = ready.isRepeatable ? undefined : ready.readInput();
  if (read?.ok !== true) return {};
  const parsedDigest = digestParsed(kind, read.value);
  if (!isRuled) return { parsedDigest };
  // Parsing makes `ACME` and `acme` alike, but a generated default makes even identical proposals differ.
  const gists = [toRuleInput(draft), read.value.input].map((input) => digestGist(run, kind, input, true));
  return { gists: [...new Set(gists)], parsedDigest };
}

export function digestParsed(kind: string, { input }: RuleInput): string {
  return digestOf([kind, input]);
}

/** Gives an edited action its new key before the claim, because a backup may be taken in between. */
export function followEditedKey(state: RequestState): RequestState {
  const { draft, question } = state;
  if (draft?.key === undefined || question === undefined) return state;
  const { action, digests } = question.approval;
  if (!isBeforeClaim(draft) || digests.length === 1) return state;

  const ready = parseActionWithItsKind(action, readAdjustmentsField(question.subject.context));
  if (!ready.ok || ready.key === undefined) return state;
  return { ...state, draft: { ...draft, key: digestKey(action.kind, ready.key) } };
}

/** Spares approvers a request that couldn't run. Only the check in the claim's transaction is safe from races. */
export async function findKeyHolder(
  draftId: string,
  { key }: DuplicateDigests,
  isReopened: boolean,
  { claims }: Pick<Store, 'claims'>,
  isStep = false,
): Promise<ActionRequest | undefined> {
  if (key === undefined) return undefined;
  // Two actions that were opened together would refuse each other when both are sent for approval.
  const others = await claims.listDuplicates(draftId, { key }, isReopened ? STARTED_STATUSES : OPEN_OR_DONE);
  return pickKeyHolder(others.filter(({ draft }) => !(isStep && isStalled(draft))));
}

/** Includes actions that people have rejected, so that rewording one doesn't get around them. */
export async function listAlikeActions(
  { id, run }: Draft,
  digests: DuplicateDigests,
  { claims }: Pick<Store, 'claims'>,
): Promise<EarlierAction[]> {
  if (digests.key === undefined && digests.gists === undefined) return [];
  // An action that still holds the key is a matter for `findKeyHolder`.
  const others = await claims.listDuplicates(id, digests, [
    ...(digests.key === undefined ? OPEN_OR_DONE : []),
    'rejected',
  ]);
  return others
    .filter(({ draft }) => draft.request.run === run)
    .filter(({ draft, question }) => draft.status !== 'rejected' || question?.approval.status === 'rejected')
    .map(({ requestId, draft }) => ({ actionId: requestId, action: currentAction(draft), status: draft.status }));
}
