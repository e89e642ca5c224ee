import type { z } from 'zod';
import { findClosestName } from '../values/closest-name.ts';
import { getValueAt, type Fault } from '../contract/issues.ts';

type Segments = Fault['segments'];
type Shape = Readonly<Record<string, z.core.$ZodType>>;

// Fields nested deeper than this were probably not meant.
const MAX_DEPTH = 3;

/** Returns where a misplaced field belongs, or undefined if no section nearby has such a field. */
export function suggestFieldLocation(schema: z.core.$ZodType, value: unknown, segments: Segments): string | undefined {
  const field = String(segments.at(-1));
  const around = segments.slice(0, -1);
  const [parts = [], ...outer] = around
    .concat('')
    .map((_, index) => listShapesAt(schema, value, around.slice(0, around.length - index)));
  const [inner, ...rest] = findNearestObjectWithField(field, parts) ?? [];
  if (inner !== undefined) {
    const path = [inner, ...rest];
    const example = path.reduceRight(
      (text, name) => `${name}: { ${text} }`,
      `${field}: ${previewScalar(getValueAt(value, segments))}`,
    );
    return `${field} belongs under ${path.join('.')}: ${example}`;
  }
  const levels = outer.findIndex((shapes) => shapes.some((shape) => Object.hasOwn(shape, field)));
  if (levels === -1) return undefined;
  const section = around.at(-1 - levels);
  return `the field ${field} belongs next to ${section}, not inside ${section}`;
}

/** Returns the allowed field that was probably meant, or undefined. */
export function suggestFieldName(schema: z.core.$ZodType, value: unknown, segments: Segments): string | undefined {
  const names = listShapesAt(schema, value, segments.slice(0, -1)).flatMap((shape) => Object.keys(shape));
  return findClosestName(String(segments.at(-1)), names);
}

function previewScalar(value: unknown): string {
  return typeof value === 'number' || typeof value === 'boolean' ? String(value) : '...';
}

/** Finds the nearest nested object with this field and returns the path to it. */
function findNearestObjectWithField(field: string, shapes: readonly Shape[]): string[] | undefined {
  let found = shapes.flatMap((shape) => Object.entries(shape).map(([name, part]) => ({ names: [name], part })));
  for (let depth = 1; depth <= MAX_DEPTH; depth += 1) {
    const inside = found.flatMap(({ names, part }) =>
      listObjectShapes(part).flatMap((shape) =>
        Object.entries(shape).map(([name, its]) => ({ names: [...names, name], part: its })),
      ),
    );
    const match = inside.find(({ names }) => names.at(-1) === field);
    if (match !== undefined) return match.names.slice(0, -1);
    found = inside;
  }
  return undefined;
}

/** Returns the shapes of the objects that are allowed at a location. */
function listShapesAt(schema: z.core.$ZodType, value: unknown, segments: Segments): Shape[] {
  const schemas = segments.reduce(
    (those, segment, index) =>
      those.flatMap((each) => listMemberSchemas(each, segment, getValueAt(value, segments.slice(0, index)))),
    [schema],
  );
  return schemas.flatMap((each) => listObjectShapes(each, getValueAt(value, segments)));
}

function listMemberSchemas(schema: z.core.$ZodType, segment: string | number, value: unknown): z.core.$ZodType[] {
  return listSchemaOptions(schema).flatMap((option) => {
    const { def } = (option as z.core.$ZodTypes)._zod;
    if (def.type === 'array') return [def.element];
    if (def.type === 'record') return [def.valueType];
    if (def.type !== 'object' || !matchesKind(def.shape, value)) return [];
    const member = def.shape[segment];
    return member === undefined ? [] : [member];
  });
}

function listObjectShapes(schema: z.core.$ZodType, value?: unknown): Shape[] {
  return listSchemaOptions(schema).flatMap((option) => {
    const { def } = (option as z.core.$ZodTypes)._zod;
    return def.type === 'object' && matchesKind(def.shape, value) ? [def.shape] : [];
  });
}

/** Returns whether a shape has the same `kind` as the value. Returns true if one of them has none. */
function matchesKind({ kind }: Shape, value: unknown): boolean {
  const named = (value as { readonly kind?: unknown } | undefined)?.kind;
  if (kind === undefined || named === undefined) return true;
  const { def } = (kind as z.core.$ZodTypes)._zod;
  return def.type !== 'literal' || def.values.includes(named as string);
}

/** Returns the possible schemas at a location, without wrappers for optional values. */
function listSchemaOptions(schema: z.core.$ZodType): z.core.$ZodType[] {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  switch (def.type) {
    case 'union':
      return def.options.flatMap(listSchemaOptions);
    case 'optional':
    case 'default':
    case 'prefault':
    case 'readonly':
      return listSchemaOptions(def.innerType);
    default:
      return [schema];
  }
}
