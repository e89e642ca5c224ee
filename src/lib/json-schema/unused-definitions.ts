import type { Json, JsonObject } from '../../contract/json.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';
import { extendPointer, splitPointer } from './walk.ts';

const SECTIONS = ['$defs', 'definitions'];
const REFERENCES = ['$ref', '$dynamicRef', '$recursiveRef'];

/** A server that is generated from OpenAPI may repeat all of the API's definitions in each of its tools. */
export function omitUnusedDefinitions(root: JsonObject): JsonObject {
  const body = Object.fromEntries(Object.entries(root).filter(([keyword]) => !SECTIONS.includes(keyword)));
  const references = new Set(listReferences(body));
  const used = new Set<string>();
  for (const reference of references) {
    const steps = splitPointer(reference);
    // An anchor or a URL could name any definition.
    if (steps === undefined) return root;
    const [section = '', name = ''] = steps;
    if (!SECTIONS.includes(section)) continue;
    used.add(extendPointer(section, name));
    for (const inner of listReferences(ownValue(readSection(root, section), name))) references.add(inner);
  }

  const sections = SECTIONS.flatMap((section) => {
    const kept = Object.entries(readSection(root, section)).filter(([name]) => used.has(extendPointer(section, name)));
    return kept.length === 0 ? [] : [[section, Object.fromEntries(kept)] as const];
  });
  return { ...body, ...Object.fromEntries(sections) };
}

function readSection(root: JsonObject, section: string): JsonObject {
  const definitions = root[section];
  return isRecord(definitions) ? definitions : {};
}

/** Looks under every keyword, because a pointer may lead into one that isn't standard. */
function listReferences(value: Json | undefined): string[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([keyword, inner]) =>
    REFERENCES.includes(keyword) && typeof inner === 'string' ? inner : listReferences(inner),
  );
}
