import { createHash } from 'node:crypto';
import { z } from 'zod';

/** Maximum nesting of objects and arrays, well below the stack limit of every engine. */
export const MAX_DEPTH = 1000;

/** `sha256:` followed by 64 lower-case hex digits. */
export const Digest = z
  .string()
  .regex(/^sha256:[0-9a-f]{64}$/, 'a digest must be sha256: and 64 lower-case hex digits');
export type Digest = z.infer<typeof Digest>;

/** Thrown for a value without a canonical JSON form. `path` leads to the invalid part. */
export class NotCanonical extends Error {
  override readonly name = 'NotCanonical';
  readonly path: readonly (string | number)[];

  constructor(path: readonly (string | number)[], found: string) {
    const where = path.length === 0 ? 'the value' : path.map((step) => `[${JSON.stringify(step)}]`).join('');
    super(
      `Not valid JSON data in ${where}: ${found}; use only null, booleans, finite numbers, strings, lists and objects`,
    );
    this.path = path;
  }
}

/**
 * Returns the RFC 8785 text of a JSON value. Nothing is omitted or converted (no `toJSON`, no dropped `undefined`),
 * because the digest must cover the whole value.
 *
 * @throws NotCanonical if the value is not JSON data, or contains a lone surrogate.
 */
export function canonicalize(value: unknown): string {
  return serializeValue(value, []);
}

/** Returns the digest of a value's canonical form. Throws {@link NotCanonical} if it has none. */
export function digestOf(value: unknown): Digest {
  return `sha256:${sha256Hex(canonicalize(value))}`;
}

/** Returns the SHA-256 of bytes, or of a text's UTF-8 bytes, as 64 lower-case hex digits. */
export function sha256Hex(input: Uint8Array | string): string {
  return createHash('sha256').update(input).digest('hex');
}

export function canCanonicalize(value: unknown): boolean {
  try {
    canonicalize(value);
    return true;
  } catch (error) {
    if (error instanceof NotCanonical) return false;
    throw error;
  }
}

/** Returns whether a text has no lone surrogates, which UTF-8 cannot represent. */
export function isWellFormedUnicode(text: string): boolean {
  return text.isWellFormed();
}

function serializeValue(value: unknown, path: (string | number)[]): string {
  if (value === null || typeof value === 'boolean') return String(value);
  if (typeof value === 'string') return serializeText(value, path);
  if (typeof value === 'number') {
    if (!Number.isFinite(value)) throw new NotCanonical(path, `the number ${value}`);
    return JSON.stringify(value);
  }
  if (typeof value !== 'object') throw new NotCanonical(path, `a value of type ${typeof value}`);
  if (path.length >= MAX_DEPTH)
    throw new NotCanonical(path.slice(0, 3), `the data is nested deeper than ${MAX_DEPTH} levels`);
  return Array.isArray(value) ? serializeList(value, path) : serializeObject(value, path);
}

function serializeText(text: string, path: readonly (string | number)[]): string {
  if (!isWellFormedUnicode(text)) throw new NotCanonical(path, 'the text contains half a character (a lone surrogate)');
  return JSON.stringify(text);
}

function serializeList(list: readonly unknown[], path: (string | number)[]): string {
  // Array.from also visits holes, so that a sparse list is rejected like one that contains undefined.
  return `[${Array.from(list, (item, index) => serializePart(item, index, path)).join(',')}]`;
}

function serializeObject(object: object, path: (string | number)[]): string {
  if (!hasPlainPrototype(object))
    throw new NotCanonical(
      path,
      `an instance of the class ${object.constructor?.name || 'without a name'}; write a plain object`,
    );
  // The default order compares UTF-16 code units, as RFC 8785 requires.
  const members = Object.entries(object).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([name, part]) => `${serializeText(name, path)}:${serializePart(part, name, path)}`).join(',')}}`;
}

function serializePart(part: unknown, step: string | number, path: (string | number)[]): string {
  path.push(step);
  const text = serializeValue(part, path);
  path.pop();
  return text;
}

/**
 * Returns whether an object is no class instance. It also accepts objects of another realm, whose Object.prototype
 * differs.
 */
export function hasPlainPrototype(object: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(object);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
