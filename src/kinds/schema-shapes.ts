import { z } from 'zod';
import { ANY_SHAPE, type FieldShape } from '../contract/field-shape.ts';
import type { Json, JsonObject } from '../contract/json.ts';
import { readAtPath } from '../contract/value-path.ts';
import { isRecord } from '../values/own-value.ts';

/** `input` is what a schema accepts, and `output` what it returns. */
type Side = 'input' | 'output';

interface LibrarySchema {
  readonly '~standard'?: { readonly jsonSchema?: Record<Side, (options: object) => JsonObject> };
  readonly _def?: Zod3Definition;
}

interface Zod3Definition {
  readonly typeName?: string;
  readonly shape?: () => Record<string, LibrarySchema>;
  readonly unknownKeys?: string;
  readonly catchall?: LibrarySchema;
  readonly innerType?: LibrarySchema;
  readonly type?: LibrarySchema;
  readonly schema?: LibrarySchema;
  readonly effect?: { readonly type: string };
  readonly options?: readonly LibrarySchema[];
}

// References can expand a small schema without limit. Whatever lies beyond this many parts counts as open.
const MAX_PARTS = 2_000;

/** Returns the forms of the values on one side of a schema. They're open wherever its library doesn't list them. */
export function readSchemaShapes(schema: unknown, side: Side): readonly FieldShape[] {
  try {
    return listShapes(toJsonSchema(schema as LibrarySchema, side));
  } catch {
    // Some libraries refuse to convert a transform.
    return ANY_SHAPE;
  }
}

function toJsonSchema(schema: LibrarySchema, side: Side): Json {
  if (schema instanceof z.core.$ZodType) return convertZod4(schema, side);
  const converter = schema['~standard']?.jsonSchema;
  return converter === undefined ? convertZod3(schema, side) : converter[side]({ target: 'draft-07' });
}

/** This also works for another copy of zod 4, and for those without a converter of their own. */
function convertZod4(schema: z.core.$ZodType, side: Side): Json {
  const converted = z.toJSONSchema(schema, {
    io: side,
    unrepresentable: 'any',
    // `z.object` accepts other fields, but only to drop them.
    override({ zodSchema, jsonSchema }) {
      if (zodSchema._zod.def.type === 'object') jsonSchema.additionalProperties ??= false;
    },
  });
  return converted as JsonObject;
}

/** Zod 3 has no converter. This one only keeps the names. */
function convertZod3({ _def: definition = {} }: LibrarySchema, side: Side): Json {
  const convert = (inner: LibrarySchema = {}): Json => convertZod3(inner, side);
  switch (definition.typeName ?? '') {
    case 'ZodObject': {
      const fields = Object.entries(definition.shape?.() ?? {}).map(([name, field]) => [name, convert(field)] as const);
      const isOpen = definition.unknownKeys === 'passthrough' || definition.catchall?._def?.typeName !== 'ZodNever';
      return { properties: Object.fromEntries(fields), additionalProperties: isOpen };
    }
    case 'ZodArray':
      return { items: convert(definition.type) };
    case 'ZodOptional':
    case 'ZodNullable':
    case 'ZodDefault':
    case 'ZodReadonly':
      return convert(definition.innerType);
    case 'ZodUnion':
    case 'ZodDiscriminatedUnion':
      return { anyOf: (definition.options ?? []).map(convert) };
    case 'ZodEffects': {
      const changing = side === 'input' ? 'preprocess' : 'transform';
      return definition.effect?.type === changing ? {} : convert(definition.schema);
    }
    default:
      return {};
  }
}

function listShapes(root: Json): readonly FieldShape[] {
  let parts = 0;

  /** `followed` has the references that have led here. */
  function read(schema: Json | undefined, followed: readonly string[]): readonly FieldShape[] {
    parts += 1;
    if (!isRecord(schema) || parts > MAX_PARTS) return ANY_SHAPE;
    const readPart = (part: Json | undefined): readonly FieldShape[] => read(part, followed);
    const { $ref, allOf, anyOf, oneOf } = schema;
    const own = readOwnParts(schema, readPart);
    const others = [
      ...(typeof $ref === 'string' ? [follow($ref, followed)] : []),
      ...(Array.isArray(allOf) ? allOf.map(readPart) : []),
      ...[anyOf, oneOf].filter((each) => Array.isArray(each)).map((options) => options.flatMap(readPart)),
    ];
    if (own === undefined) return others.length > 0 ? others.flat() : readType(schema);
    // Beside its own fields, a schema has alternatives such as `oneOf: [{ required: [iban] }, { required: [card] }]`.
    return schema['additionalProperties'] === false ? [own] : [own, ...others.flat()];
  }

  function follow(reference: string, followed: readonly string[]): readonly FieldShape[] {
    const [start, ...path] = reference.split('/');
    if (start !== '#' || followed.includes(reference)) return ANY_SHAPE;
    return read(readAtPath(root as JsonObject, path), [...followed, reference]);
  }

  return read(root, []);
}

function readOwnParts(
  schema: JsonObject,
  read: (part: Json | undefined) => readonly FieldShape[],
): FieldShape | undefined {
  const { properties, additionalProperties, patternProperties, items, prefixItems } = schema;
  if (items !== undefined) return { entries: prefixItems === undefined ? read(items) : ANY_SHAPE };
  if (properties === undefined && additionalProperties === undefined) return undefined;
  const fields = Object.entries(isRecord(properties) ? properties : {}).map(([name, field]) => [name, read(field)]);
  const isClosed = additionalProperties === false && patternProperties === undefined;
  return { fields: Object.fromEntries(fields), ...(!isClosed && { isOpen: true }) };
}

function readType({ type }: JsonObject): readonly FieldShape[] {
  const hasParts = type === undefined || [type].flat().some((each) => each === 'object' || each === 'array');
  return hasParts ? ANY_SHAPE : [{}];
}
