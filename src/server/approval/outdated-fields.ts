import type { ShownWarning } from '../../contract/call/shown-call.ts';
import type { JsonObject } from '../../contract/json.ts';
import { listCentsNames } from '../../display/call/judging-rules.ts';
import { shortenValue } from '../../display/call/shown-values.ts';
import { findOutdatedFields } from '../../display/plan/old-values.ts';
import { previewEditedAction } from '../../policy/approval/decide.ts';
import { labelEditPath } from './edit-rows.ts';
import type { EditSetting } from './value-editors.ts';

/** The confirmation sends this field. Without it, an edit that leaves an old value leads to the confirmation first. */
export const OLD_VALUES_SEEN = { name: 'oldValues', value: 'seen' };

/** Warns of each field that still has what the edits change in another, such as the HTML body of an email. */
export function warnOfOutdatedFields(edits: JsonObject, { item, show }: EditSetting): ShownWarning[] {
  const { target, payload } = item.action;
  const edited = previewEditedAction(item.action, edits);
  const label = (path: string): string => labelEditPath({ ...target, ...payload }, path.split('.'));
  return findOutdatedFields(edited, payload, listCentsNames(show, item) ?? []).map(({ path, editedPath, text }) => ({
    text: `${label(path)} still has “${shortenValue(text)}”, which you changed in ${label(editedPath)}.`,
  }));
}
