import type { Json } from '../../contract/json.ts';
import { REDACTED, isRedacted, redactSecretsIn } from '../../values/secrets.ts';

interface Parsed {
  /** Only equal values have the same key. It's about as long as the value's JSON. */
  readonly key: string;
  /** Set if the text ended before this value did. */
  readonly isCut?: boolean;
}

/** A `literal` is a number, `null` or `Decimal('1.50')`. It stays text, so that long IDs aren't rounded. */
export interface ScalarValue extends Parsed {
  readonly kind: 'string' | 'literal';
  readonly text: string;
}

export interface ListValue extends Parsed {
  readonly kind: 'list';
  readonly items: readonly ReadValue[];
}

export interface RecordValue extends Parsed {
  readonly kind: 'record';
  readonly fields: ReadonlyMap<string, ReadValue>;
}

/** JSON in a string. */
export interface EncodedValue extends Parsed {
  readonly kind: 'encoded';
  readonly content: ReadValue;
}

export type ReadValue = ScalarValue | ListValue | RecordValue | EncodedValue;

/** `rest` is the text that follows the value. */
export interface ParsedResult {
  readonly value: ReadValue;
  readonly rest: string;
}

export function toScalarValue(kind: ScalarValue['kind'], text: string): ScalarValue {
  return { kind, text, key: kind === 'string' ? JSON.stringify(text) : text };
}

export function toListValue(items: readonly ReadValue[], isCut = false): ListValue {
  return { kind: 'list', items, isCut, key: `[${items.map(({ key }) => key).join(',')}]` };
}

export function toRecordValue(fields: ReadonlyMap<string, ReadValue>, isCut = false): RecordValue {
  const members = Array.from(fields, ([name, { key }]) => `${JSON.stringify(name)}:${key}`);
  return { kind: 'record', fields, isCut, key: `{${members.sort().join(',')}}` };
}

export function isScalarValue(value: ReadValue): value is ScalarValue {
  return value.kind === 'string' || value.kind === 'literal';
}

export const REDACTED_VALUE = toScalarValue('string', REDACTED);

// Every name of a secret has at least five letters. Testing a name is slow, and a result can have thousands.
const MAY_NAME_SECRET = /[a-z]{3}[-_ ]?[a-z]{2}/i;

export function namesSecret(name: string): boolean {
  return MAY_NAME_SECRET.test(name) && isRedacted(redactSecretsIn({ [name]: 0 }));
}

/** Returns a value for display. Its numbers stay text, so that none is rounded. */
export function toPlainJson(value: ReadValue): Json {
  switch (value.kind) {
    case 'string':
      return value.text;
    case 'literal':
      return /^(?:null|None)$/.test(value.text) ? null : simplifyLiteral(value.text);
    case 'encoded':
      return toPlainJson(value.content);
    case 'list':
      return value.items.map(toPlainJson);
    case 'record':
      return Object.fromEntries(Array.from(value.fields, ([name, field]) => [name, toPlainJson(field)]));
  }
}

/** Returns `1.50` for Python's `Decimal('1.50')`, and `2026-01-05` for its `datetime.date(2026, 1, 5)`. */
function simplifyLiteral(text: string): string {
  const [, ...date] = /^datetime\.date\((\d{4}), (\d+), (\d+)\)$/.exec(text) ?? [];
  if (date.length > 0) return date.map((part) => part.padStart(2, '0')).join('-');
  return text.replace(/^Decimal\('([\d.-]+)'\)$/, '$1');
}
