// A browser sends every field, so only a comparison with the version that it showed tells what the person typed.
import { digestOf } from '../../contract/canonical.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { readAtPath } from '../../contract/value-path.ts';
import { digestUnits, listEditFields, type EditField } from './edit-fields.ts';
import { readValues, type EditSetting } from './value-editors.ts';

type Form = Readonly<Record<string, unknown>>;

/** An edit that isn't applied, because it would undo a colleague's change of the same value. */
export interface OvertakenEdit {
  readonly label: string;
  readonly text: string;
}

export interface TypedTexts {
  /** By the name of the field. */
  readonly typed: ReadonlyMap<string, string>;
  readonly overtaken: readonly OvertakenEdit[];
}

/** Returns a form's texts. Of an outdated form, it only keeps the changes that still mean the same. */
export function readTypedTexts(form: Form, fields: readonly EditField[], setting: EditSetting): TypedTexts {
  if (!isOutdatedForm(form, setting.item)) return { typed: readTexts(form, fields), overtaken: [] };
  const typed = new Map<string, string>();
  const overtaken: OvertakenEdit[] = [];
  const { seen } = setting;
  // In other units, an untouched field would look edited.
  if (seen === undefined || (form['units'] ?? '') !== digestUnits(seen)) return { typed, overtaken };

  const shown = listEditFields(seen);
  const texts = readTexts(form, shown);
  for (const old of shown) {
    const text = texts.get(old.name);
    if (text === undefined || !isTouched(old, text)) continue;
    const current = fields.find(({ name }) => name === old.name);
    if (current && digestEditBase(current, setting) === digestEditBase(old, seen)) typed.set(old.name, text);
    else if (current === undefined || isTouched(current, text)) overtaken.push({ label: old.label, text });
  }
  return { typed, overtaken };
}

export function isOutdatedForm({ digest }: Form, item: { readonly digest?: string }): boolean {
  return digest !== undefined && digest !== item.digest;
}

/**
 * Returns a digest of what an edit in this field relies on: the value, its unit, and the row that it's in. An edit
 * carries over to a newer version if this is the same there.
 */
export function digestEditBase({ kind, path, unit, format }: EditField, setting: EditSetting): string {
  const values = readValues(setting);
  const value = readAtPath(values.input, path) ?? null;
  return digestOf([kind, value, unit ?? '', format(value, values), identifyRow(values.input, path)]);
}

// A row can have hundreds of fields.
const rowDigests = new WeakMap<object, string>();

/** A field's name only has its row's position, which another row takes after a removal. */
function identifyRow(input: JsonObject, path: EditField['path']): Json {
  const depth = path.findIndex((_, index) => Array.isArray(readAtPath(input, path.slice(0, index))));
  if (depth === -1) return null;
  const rows = readAtPath(input, path.slice(0, depth)) as Json[];
  const row = readAtPath(input, path.slice(0, depth + 1)) ?? null;
  if (typeof row !== 'object' || row === null) return rows.length;
  const digest = rowDigests.get(row) ?? digestOf(row);
  rowDigests.set(row, digest);
  return [rows.length, digest];
}

function readTexts(form: Form, fields: readonly EditField[]): Map<string, string> {
  return new Map(
    fields.flatMap(({ name }) => {
      const text = form[`edit.${name}`];
      return typeof text === 'string' ? [[name, normalizeLineBreaks(text)] as const] : [];
    }),
  );
}

export function isTouched({ before }: EditField, text: string | undefined): boolean {
  return text !== undefined && text !== normalizeLineBreaks(before);
}

/** Normalizes text like a browser does in a form: line breaks and NUL characters. */
export function normalizeLineBreaks(text: string): string {
  return text.replaceAll(/\r\n?/g, '\n').replaceAll('\0', '\uFFFD');
}
