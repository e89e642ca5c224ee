import type { Json, JsonObject } from '../../contract/json.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';
import { compilePattern } from './patterns.ts';
import { extendPointer, findSchemaAt } from './walk.ts';

/** Returns whether the schema at a pointer accepts a value. */
type Accepts = (pointer: string, value: Json) => boolean;

/** Returns a function that copies a value and adds its defaults. In a union, only the first matching branch adds any. */
export function createDefaultsFiller(root: JsonObject, accepts: Accepts): (pointer: string, value: Json) => Json {
  const fill = (pointer: string, given: Json): Json => {
    const schema = findSchemaAt(root, pointer);
    if (schema === undefined || typeof given !== 'object' || given === null) return given;
    const value = listAppliedSchemas(schema, pointer, (part) => accepts(part, given)).reduce<Json>(
      (filled, part) => fill(part, filled),
      given,
    );
    if (Array.isArray(value)) return value.map((item, index) => fill(locateItem(schema, pointer, index), item));
    const fields = value as JsonObject;
    const missing = listDefaults(schema).filter(([name]) => !Object.hasOwn(fields, name));
    const entries = [...Object.entries(fields), ...missing];
    return Object.fromEntries(entries.map(([name, field]) => [name, fill(locateField(schema, pointer, name), field)]));
  };
  return (pointer, value) => structuredClone(fill(pointer, value));
}

/** Returns the pointers of the other schemas that describe the same value. */
function listAppliedSchemas(schema: JsonObject, pointer: string, matches: (pointer: string) => boolean): string[] {
  const listBranches = (keyword: string): string[] => {
    const branches = schema[keyword];
    return Array.isArray(branches) ? branches.map((_, index) => extendPointer(pointer, keyword, index)) : [];
  };
  const applied = [
    schema['$ref'],
    ...listBranches('allOf'),
    listBranches('anyOf').find(matches),
    listBranches('oneOf').find(matches),
    'if' in schema && extendPointer(pointer, matches(extendPointer(pointer, 'if')) ? 'then' : 'else'),
  ];
  return applied.filter((each) => typeof each === 'string');
}

function listDefaults({ properties }: JsonObject): [string, Json][] {
  return Object.entries(isRecord(properties) ? properties : {}).flatMap(([name, field]) =>
    isRecord(field) && field['default'] !== undefined ? [[name, field['default']]] : [],
  );
}

function locateItem({ prefixItems }: JsonObject, pointer: string, index: number): string {
  const isInPrefix = Array.isArray(prefixItems) && index < prefixItems.length;
  return isInPrefix ? extendPointer(pointer, 'prefixItems', index) : extendPointer(pointer, 'items');
}

function locateField({ properties, patternProperties }: JsonObject, pointer: string, name: string): string {
  if (isRecord(properties) && ownValue(properties, name) !== undefined)
    return extendPointer(pointer, 'properties', name);
  const pattern = Object.keys(patternProperties ?? {}).find((each) => compilePattern(each)?.test(name));
  if (pattern !== undefined) return extendPointer(pointer, 'patternProperties', pattern);
  return extendPointer(pointer, 'additionalProperties');
}
