// Decides whether a call still means what it meant under its tool's pin. Only these changes are harmless, and any
// other one stops every call:
//
// - new wording, unless it describes a number that the call passes. "In cents" may have become "in euros".
// - a new optional argument that the call doesn't pass, with any new definitions that it needs.
// - another order of fields, of `required` or of `enum`.
// - which arguments are repeated in HTTP headers, because the call follows the server's current list.
// - whether the top level says that it has no other arguments, because Mandate refuses those anyway.
import { isDeepStrictEqual } from 'node:util';
import type { Json, JsonObject } from '../../../contract/json.ts';
import { findSchemaAt, listSchemas } from '../../../lib/json-schema/walk.ts';
import { isRecord, ownValue } from '../../../values/own-value.ts';

const WORDING = new Set(['description', 'title', 'examples', 'example', '$comment']);
const UNORDERED = new Set(['required', 'enum']);
const DEFINITIONS = new Set(['$defs', 'definitions']);
const ANCHORS = ['$id', '$anchor', '$dynamicAnchor', '$recursiveAnchor'];
const SAME_VALUE = new Set(['allOf', 'anyOf', 'oneOf', 'then', 'else']);
const INNER_VALUES = new Set(['items', 'prefixItems', 'additionalItems', 'additionalProperties']);

// Amounts are often passed as text, such as "1,250.00", "-5", "$20", "500 EUR" or "30d".
const NUMBER_TEXT =
  /^(?:[A-Z]{3} ?)?[\s\p{Sc}+\-−(]*[.,]?\p{Nd}[\p{Nd}\s.,'’_]*(?:[eE][+-]?\d+)?[\s\p{Sc}%)]*[A-Za-z]{0,7}$/u;

/** `path` has the names that lead to the argument, and is empty for the arguments as a whole. */
export interface UnsafeChange {
  readonly is: 'reworded_number' | 'other';
  readonly path: readonly string[];
}

interface Place {
  readonly path: readonly string[];
  /** The call's values that the schema at this place may describe. */
  readonly values: readonly Json[];
}

/** Returns a change that may give a call another meaning, or undefined if all changes are harmless for it. */
export function findUnsafeChange(pinned: JsonObject, live: unknown, input: JsonObject): UnsafeChange | undefined {
  if (isDeepStrictEqual(pinned, live)) return undefined;
  const changes = new SchemaComparison(pinned, input).compare(pinned, live, { path: [], values: [input] });
  return changes.find(({ is }) => is === 'other') ?? changes[0];
}

class SchemaComparison {
  private readonly allValues: readonly Json[];
  private readonly referenced: ReadonlySet<unknown>;
  private readonly listsArguments: boolean;

  constructor(root: JsonObject, input: JsonObject) {
    this.allValues = listNested(input);
    this.listsArguments = 'properties' in root;
    this.referenced = new Set(listSchemas(root).map(({ schema }) => findSchemaAt(root, schema['$ref'])));
  }

  compare(pinned: unknown, live: unknown, { path, values }: Place): UnsafeChange[] {
    if (Array.isArray(pinned) && Array.isArray(live) && pinned.length === live.length)
      return pinned.flatMap((each, index) => this.compare(each, live[index], { path, values }));
    if (!isRecord(pinned) || !isRecord(live)) return requireEqual(pinned, live, path);

    // A reference can apply a schema to any part of the call.
    const isShared = this.referenced.has(pinned) || ANCHORS.some((anchor) => anchor in pinned);
    const place = { path, values: isShared ? this.allValues : values };
    return listNames(pinned, live).flatMap((keyword) =>
      this.compareKeyword(keyword, ownValue(pinned, keyword), ownValue(live, keyword), place),
    );
  }

  private compareKeyword(keyword: string, pinned: unknown, live: unknown, { path, values }: Place): UnsafeChange[] {
    if (isDeepStrictEqual(pinned, live)) return [];
    if (keyword === 'x-mcp-header') return [];
    const isRootClosing = keyword === 'additionalProperties' && path.length === 0 && this.listsArguments;
    if (isRootClosing && [pinned, live].every((each) => each === undefined || each === false)) return [];
    if (WORDING.has(keyword)) return values.flatMap(listNested).some(isNumber) ? [{ is: 'reworded_number', path }] : [];
    if (UNORDERED.has(keyword)) {
      const missing = keyword === 'required' ? [] : undefined;
      return requireEqual(sortMembers(pinned ?? missing), sortMembers(live ?? missing), path);
    }
    if (SAME_VALUE.has(keyword)) return this.compare(pinned, live, { path, values });
    if (INNER_VALUES.has(keyword)) return this.compare(pinned, live, { path, values: values.flatMap(listMembers) });
    if (keyword === 'properties')
      return this.compareNamed(pinned, live, path, (name) => values.flatMap((value) => listFields(value, name)));
    if (!DEFINITIONS.has(keyword)) return [{ is: 'other', path }];
    const before = isRecord(pinned) ? pinned : {};
    return this.compareNamed(pinned, live, path, (name) => (Object.hasOwn(before, name) ? this.allValues : []));
  }

  /** A new member is harmless if it describes none of the call's values. If it's required, `required` has changed too. */
  private compareNamed(
    pinned: unknown = {},
    live: unknown = {},
    path: readonly string[],
    listValues: (name: string) => readonly Json[],
  ): UnsafeChange[] {
    if (!isRecord(pinned) || !isRecord(live)) return [{ is: 'other', path }];
    return listNames(pinned, live).flatMap((name) => {
      const place = { path: [...path, name], values: listValues(name) };
      if (!Object.hasOwn(pinned, name) && place.values.length === 0) return [];
      return this.compare(ownValue(pinned, name), ownValue(live, name), place);
    });
  }
}

function requireEqual(pinned: unknown, live: unknown, path: readonly string[]): UnsafeChange[] {
  return isDeepStrictEqual(pinned, live) ? [] : [{ is: 'other', path }];
}

function listNames(pinned: object, live: object): string[] {
  return [...new Set([...Object.keys(pinned), ...Object.keys(live)])];
}

function sortMembers(list: unknown): unknown {
  return Array.isArray(list) ? list.map((member: Json) => JSON.stringify(member)).toSorted() : list;
}

/** Servers in Go ignore the case of names. */
function listFields(value: Json, name: string): Json[] {
  if (!isRecord(value)) return [];
  return Object.entries(value).flatMap(([own, field]) => (own.toUpperCase() === name.toUpperCase() ? [field] : []));
}

function listMembers(value: Json): Json[] {
  return typeof value === 'object' && value !== null ? Object.values(value) : [];
}

function listNested(value: Json): Json[] {
  return [value, ...listMembers(value).flatMap(listNested)];
}

function isNumber(value: Json): boolean {
  return typeof value === 'number' || (typeof value === 'string' && value.length <= 100 && NUMBER_TEXT.test(value));
}
