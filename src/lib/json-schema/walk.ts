import type { Json, JsonObject } from '../../contract/json.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';

// The keywords that contain other schemas. The rest, such as `default`, contain data.
const SAME_VALUE = new Set(['allOf', 'anyOf', 'oneOf', 'not', 'if', 'then', 'else']);
const INNER_VALUES = new Set([
  'items',
  'prefixItems',
  'additionalItems',
  'unevaluatedItems',
  'contains',
  'additionalProperties',
  'unevaluatedProperties',
  'propertyNames',
]);
const DEPENDENCIES = new Set(['dependencies', 'dependentSchemas']);
const NAMED = new Set(['properties', 'patternProperties', '$defs', 'definitions']);

export interface SchemaPlace {
  /** As in a `$ref`, such as `#/properties/to/anyOf/0`. */
  readonly pointer: string;
  /** The names of the fields and definitions that lead here. */
  readonly names: readonly string[];
  /** Whether a surrounding schema has set the type of the same value. */
  readonly inheritsType: boolean;
}

type Change = (schema: JsonObject, place: SchemaPlace) => JsonObject;

/** Returns a copy in which `change` has replaced each schema, from the outside in. */
export function mapSchemas(root: JsonObject, change: Change): JsonObject {
  const visit = (original: JsonObject, place: SchemaPlace): JsonObject => {
    const schema = change(original, place);
    const hasType = place.inheritsType || 'type' in schema;
    return mapValues(schema, (value, keyword) => {
      const pointer = extendPointer(place.pointer, keyword);
      const inheritsType = hasType && (SAME_VALUE.has(keyword) || DEPENDENCIES.has(keyword));
      const inner = { ...place, pointer, inheritsType };
      if (SAME_VALUE.has(keyword) || INNER_VALUES.has(keyword)) return visitNested(value, inner);
      if (!isRecord(value) || !(NAMED.has(keyword) || DEPENDENCIES.has(keyword))) return value;
      return mapValues(value, (nested, name) =>
        visitNested(nested, { inheritsType, pointer: extendPointer(pointer, name), names: [...place.names, name] }),
      );
    });
  };
  const visitNested = (value: Json, place: SchemaPlace): Json => {
    if (!Array.isArray(value)) return isRecord(value) ? visit(value, place) : value;
    return value.map((each, index) => visitNested(each, { ...place, pointer: extendPointer(place.pointer, index) }));
  };
  return visit(root, { pointer: '#', names: [], inheritsType: false });
}

export function listSchemas(root: JsonObject): (SchemaPlace & { readonly schema: JsonObject })[] {
  const found: ReturnType<typeof listSchemas> = [];
  mapSchemas(root, (schema, place) => {
    found.push({ ...place, schema });
    return schema;
  });
  return found;
}

export function extendPointer(pointer: string, ...steps: readonly (string | number)[]): string {
  const escaped = steps.map((step) => encodeURIComponent(String(step).replaceAll('~', '~0').replaceAll('/', '~1')));
  return [pointer, ...escaped].join('/');
}

/** Only follows pointers into the same schema. */
export function findSchemaAt(root: JsonObject, pointer: Json | undefined): JsonObject | undefined {
  const steps = splitPointer(pointer);
  if (steps === undefined) return undefined;
  let found: Json | undefined = root;
  for (const step of steps) {
    if (typeof found !== 'object' || found === null) return undefined;
    found = ownValue(found as JsonObject, step);
  }
  return isRecord(found) ? found : undefined;
}

/** Returns undefined for anything but a pointer into the same schema. */
export function splitPointer(pointer: Json | undefined): string[] | undefined {
  if (typeof pointer !== 'string' || !/^#(?:\/|$)/.test(pointer)) return undefined;
  return pointer.split('/').slice(1).map(unescapeStep);
}

function unescapeStep(step: string): string {
  const decoded = step.replaceAll(/(?:%[\da-f]{2})+/gi, (bytes) =>
    Buffer.from(bytes.replaceAll('%', ''), 'hex').toString(),
  );
  return decoded.replaceAll('~1', '/').replaceAll('~0', '~');
}

export function mapValues(object: JsonObject, change: (value: Json, name: string) => Json): JsonObject {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, change(value, name)]));
}
