// `show` names a row by its position. Without this, "25" would mean 25 euros in that row and 25 cents in the next.
import type { JsonObject } from '../../contract/json.ts';
import { readAtPath } from '../../contract/value-path.ts';
import type { ShowField } from '../../judge/rule-line.ts';
import type { EditPath } from '../../policy/approval/edit-paths.ts';
import { isRecordList } from '../../policy/approval/pair-rows.ts';
import { mayBeConverted } from '../../policy/approval/ruled-request.ts';
import { labelEditPath } from './edit-rows.ts';
import type { EditSetting } from './value-editors.ts';

/** Returns the format that `show` gives to the same field of another row, unless it names this value too. */
export function findRowFormat(path: EditPath, { item, show }: EditSetting): ShowField | undefined {
  const { payload } = item.action;
  const own = ['input', ...path].join('.');
  if (show.some((field) => field.path === own)) return undefined;
  const model = show.find((field) => {
    const [source, ...inner] = field.path?.split('.') ?? [];
    return field.format !== 'text' && source === 'input' && isSameColumn(inner, path, payload);
  });
  if (model === undefined || mayBeConverted(item, path)) return undefined;
  return {
    label: labelEditPath(payload, path),
    path: own,
    format: model.format,
    ...(model.isInCents && { isInCents: true }),
    ...(model.currency !== undefined && { currency: moveToRow(model.currency, model.path ?? '', own) }),
  };
}

function isSameColumn(one: EditPath, other: EditPath, payload: JsonObject): boolean {
  const isRow = (depth: number): boolean => isRecordList(readAtPath(payload, other.slice(0, depth)));
  return one.length === other.length && one.every((name, depth) => name === other[depth] || isRow(depth));
}

/** A currency in the row of one amount stands for the currency in the row of the other. */
function moveToRow(currency: string, from: string, to: string): string {
  const names = currency.split('.');
  const fromNames = from.split('.');
  const shared = names.findIndex((name, depth) => name !== fromNames[depth]);
  return [...to.split('.').slice(0, shared), ...names.slice(shared)].join('.');
}
