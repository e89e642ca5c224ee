import type { Action } from '../../contract/action.ts';
import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import { toValidTitle } from '../../contract/text.ts';
import { parseActionWithItsKind } from '../../kinds/table.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import type { Store } from '../../store/open.ts';
import { asText } from '../../values/own-value.ts';
import { redactSecrets } from '../../values/secrets.ts';

/** Returns undefined if the action is invalid, or this process hasn't loaded its kind. */
export function summarizeByKind(action: Action, adjustments: Adjustments | undefined): string | undefined {
  const read = parseActionWithItsKind(action, adjustments);
  return read.ok ? toValidTitle(redactSecrets(read.summary)) : undefined;
}

/** Returns a redacted title without facts, which the agent didn't write. Pruned actions and older ones have none. */
export function findActionTitle({ draft, question }: RequestState): string | undefined {
  if (draft?.summary === undefined) return undefined;
  const { edited, step, summary } = draft;
  if (step !== undefined && edited === undefined) return redactSecrets(step.title);
  if (question === undefined) return summary;

  const { title, context } = question.subject;
  if (context['isTitled'] === true) return redactSecrets(title);
  if (edited === undefined) return summary;
  return summarizeByKind(edited, draft.adjustments) ?? redactSecrets(asText(context['summary']) ?? title);
}

export async function readActionTitles(
  ids: readonly string[],
  { requests }: Pick<Store, 'requests'>,
): Promise<ReadonlyMap<string, string | undefined>> {
  const states = await requests.listStates({ ids, limit: ids.length });
  return new Map(states.map((state) => [state.requestId, findActionTitle(state)]));
}
