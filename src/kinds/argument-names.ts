// A model gets other names for the arguments that a provider would refuse, such as `$filter`. They're changed back as
// soon as a call arrives, so everything else only knows the server's names. Providers only check the top level.
import type { Json, JsonObject } from '../contract/json.ts';
import { mapSchemas, splitPointer } from '../lib/json-schema/walk.ts';
import { isRecord } from '../values/own-value.ts';

// This is Gemini's rule. Anthropic and Bedrock also accept dots, dashes and a leading digit.
const PORTABLE_NAME = /^[A-Za-z_]\w{0,63}$/;
// Leaves room for a number.
const MAX_STEM = 60;
const ORIGINAL = 'original_arguments';

/** Returns the schema of a tool's arguments with names that every provider accepts. */
export function renameArguments(schema: JsonObject): JsonObject {
  const aliases = chooseAliases(schema);
  if (aliases.size === 0) return schema;

  const { properties, required, ...rest } = redirectReferences(schema, aliases);
  const fields = Object.entries(properties as JsonObject).map(([name, field]) => {
    const alias = aliases.get(name);
    return alias === undefined ? [name, field] : [alias, mentionName(field, name)];
  });
  return {
    ...rest,
    properties: Object.fromEntries(fields) as JsonObject,
    ...(Array.isArray(required) && { required: (required as string[]).map((name) => aliases.get(name) ?? name) }),
  };
}

/** Returns a call's arguments with the names of `schema`. It may already use those. */
export function restoreArguments(input: JsonObject, schema: JsonObject): JsonObject {
  // If a call has both names, validation refuses the alias.
  const aliases = [...chooseAliases(schema)].filter(([name]) => !Object.hasOwn(input, name));
  if (aliases.length === 0) return input;
  const names = new Map(aliases.map(([name, alias]) => [alias, name]));
  return Object.fromEntries(Object.entries(input).map(([given, value]) => [names.get(given) ?? given, value]));
}

/** An alias is never the name of another argument, even in another case. */
function chooseAliases({ properties }: JsonObject): Map<string, string> {
  const names = Object.keys(properties ?? {});
  const taken = new Set(names.map((name) => name.toLowerCase()));
  const aliases = new Map<string, string>();
  for (const name of names.filter((each) => !PORTABLE_NAME.test(each))) {
    const stem = toStem(name);
    let alias = stem;
    for (let number = 2; taken.has(alias.toLowerCase()); number++) alias = `${stem}_${number}`;
    taken.add(alias.toLowerCase());
    aliases.set(name, alias);
  }
  return aliases;
}

/** `filter[id]` becomes `filter_id`, and `StartTime<` becomes `StartTime_lt`. */
function toStem(name: string): string {
  const spelled = name.normalize('NFKD').replaceAll(/\p{M}/gu, '').replaceAll('<', ' lt ').replaceAll('>', ' gt ');
  const stem = spelled.match(/[A-Za-z\d]+/g)?.join('_') ?? 'argument';
  return stem.replace(/^\d/, '_$&').slice(0, MAX_STEM);
}

/** The tool's description, its errors and the earlier steps in a prompt all use the server's name. */
function mentionName(field: Json, name: string): JsonObject {
  const schema = isRecord(field) ? field : {};
  const { description } = schema;
  const note = `Also known as ${JSON.stringify(name)}.`;
  return { ...schema, description: typeof description === 'string' ? `${description}\n${note}` : note };
}

/** A reference to the whole schema or to a renamed argument gets a copy with the server's names. */
function redirectReferences(root: JsonObject, aliases: ReadonlyMap<string, string>): JsonObject {
  let isCopyNeeded = false;
  const redirected = mapSchemas(root, (schema) => {
    const { $ref } = schema;
    const steps = splitPointer($ref);
    const [keyword, name = ''] = steps ?? [];
    const isAffected = steps?.length === 0 || (keyword === 'properties' && aliases.has(name));
    if (!isAffected) return schema;
    isCopyNeeded = true;
    return { ...schema, $ref: ($ref as string).replace('#', `#/definitions/${ORIGINAL}`) };
  });
  if (!isCopyNeeded) return root;
  const { definitions, $defs: _shared, ...copy } = redirected;
  return { ...redirected, definitions: { ...(definitions as JsonObject), [ORIGINAL]: copy } };
}
