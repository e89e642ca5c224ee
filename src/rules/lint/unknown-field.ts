import type { FieldShape } from '../../contract/field-shape.ts';
import { coversPath } from '../../contract/value-path.ts';
import { findMeant } from '../../judge/meant-name.ts';
import type { ReadPath } from '../../policy/run/read-paths.ts';
import { findClosestName } from '../../values/closest-name.ts';
import { ownValue } from '../../values/own-value.ts';
import { nameSome } from '../../values/plain-text.ts';

/** The first name in a path that no form of a value has. */
export interface UnknownField {
  /** The path up to the name, such as `items[].`. */
  readonly prefix: string;
  readonly name: string;
  /** The fields that exist in its place. */
  readonly known: readonly string[];
}

const MAX_LISTED = 8;

export function findUnknownField(shapes: readonly FieldShape[], path: ReadPath, prefix = ''): UnknownField | undefined {
  const [name, ...rest] = path;
  if (name === undefined) return undefined;
  const entries = shapes.flatMap((shape) => shape.entries ?? []);
  const known = [...new Set(shapes.flatMap(({ fields = {} }) => Object.keys(fields)))];
  if (shapes.some(({ isOpen, fields = {} }) => isOpen && !Object.hasOwn(fields, name ?? ''))) return undefined;
  if (entries.length > 0 && name === 'length') return undefined;
  if (entries.length > 0 && (name === null || /^\d+$/.test(name)))
    return findUnknownField(entries, rest, `${prefix.slice(0, -1)}[${name ?? ''}].`);
  if (name === null) return undefined;

  const forms = shapes.flatMap(({ fields = {} }) => ownValue(fields, name) ?? []);
  if (forms.length > 0) return findUnknownField(forms, rest, `${prefix}${name}.`);
  // A title can read a field whose name has a dot.
  return coversPath(known, path.join('.')) ? undefined : { prefix, name, known };
}

/** Returns a sentence that names the nearest field, or else those that exist. */
export function describeUnknownKindField(owner: string, { prefix, name, known }: UnknownField): string {
  const problem = `${owner} has no field "${prefix}${name}"`;
  const meant = findMeant(name, known) ?? findClosestName(name, known);
  if (meant !== undefined) return `${problem}; did you mean ${prefix}${meant}?`;
  const paths = known.map((each) => prefix + each);
  return paths.length === 0 ? problem : `${problem}; it has ${nameSome(paths, MAX_LISTED)}`;
}

/** Returns a warning for each entry of `editable` that approvers will never be offered. */
export function checkEditable(owner: string, payload: readonly FieldShape[], editable: readonly string[]): string[] {
  return editable.flatMap((path) => {
    const unknown = findUnknownField(payload, path.split('.'));
    if (unknown === undefined) return [];
    return `"editable" only applies to the payload, and ${describeUnknownKindField(`that of ${owner}`, unknown)}`;
  });
}
