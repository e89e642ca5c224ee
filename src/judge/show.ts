import type { Json, JsonObject } from '../contract/json.ts';
import { readAtPath } from '../contract/value-path.ts';
import { formatDateValue } from '../values/date-text.ts';
import { formatMoney, isKnownCurrency, readCurrency } from '../values/money.ts';
import { listPlaceholders, renderTemplate } from '../policy/run/template.ts';
import type { ShowField } from './rule-line.ts';

/** The arguments and the facts of a call. */
export interface CallValues {
  readonly input: JsonObject;
  readonly context?: JsonObject;
}

/** Returns the value at a path such as `input.items.0.price`. */
export function readPath(values: CallValues | JsonObject, path: string): Json | undefined {
  return readAtPath(values, path.split('.'));
}

export function isValuePath(text: unknown): text is string {
  return typeof text === 'string' && /^(?:input|context)(?:\.[\p{L}\p{N}_$@-]+)+$/u.test(text);
}

/** Returns the paths of all arguments and facts that a field reads. */
export function listShownPaths({ path, currency, was, link = '' }: ShowField): string[] {
  return [path, currency, was, link, ...listPlaceholders(link)].filter(isValuePath);
}

/** Returns the facts that fields read: `['order', 'total']` for `context.order.total`. */
export function listFactsInFields(fields: readonly ShowField[] = []): string[][] {
  const paths = fields.flatMap(listShownPaths).filter((path) => path.startsWith('context.'));
  return paths.map((path) => path.split('.').slice(1));
}

/** Returns the value of a field as money or as a date. Undefined if it is neither, so that it is shown as it is. */
export function formatField(field: ShowField, values: CallValues, timeZone: string | undefined): string | undefined {
  const value = field.path === undefined ? undefined : readPath(values, field.path);
  if (value === undefined || field.format === 'text') return undefined;
  if (field.format === 'date') return formatDateValue(value, timeZone);
  const currency = findCurrency(field, values);
  // 500 cents are 5.00 euros, but 500 yen, so cents mean nothing in a currency that is not known.
  const isUnknown = field.currency !== undefined && !isKnownCurrency(currency);
  return field.isInCents && isUnknown ? undefined : formatMoney(value, { currency, isInCents: field.isInCents });
}

export function findCurrency({ currency }: ShowField, values: CallValues): string | undefined {
  return readCurrency(isValuePath(currency) ? readPath(values, currency) : currency);
}

/** Returns whether a call's `currency` argument contradicts the fixed currency of a field. */
export function hasOtherCurrency({ currency }: ShowField, input: JsonObject): boolean {
  const [fixed, given] = [readCurrency(currency), readCurrency(input['currency'])];
  return fixed !== undefined && given !== undefined && fixed !== given;
}

/** Returns the address of a field's link, if it has one and that is a web address. */
export function findLink({ link }: ShowField, values: CallValues): URL | undefined {
  if (link === undefined) return undefined;
  return parseWebAddress(isValuePath(link) ? readPath(values, link) : fillAddress(link, values));
}

/** Refuses a user name, because `https://shop.example@evil.test` would seem to lead to the shop. */
export function parseWebAddress(text: unknown): URL | undefined {
  if (typeof text !== 'string' || !/^https?:\/\/\S+$/i.test(text) || !URL.canParse(text)) return undefined;
  const url = new URL(text);
  return url.username === '' && url.password === '' ? url : undefined;
}

function fillAddress(template: string, values: CallValues): string | undefined {
  const parts: Record<string, string> = {};
  for (const path of listPlaceholders(template)) {
    const value = readPath(values, path);
    const text = typeof value === 'string' || typeof value === 'number' ? String(value) : '';
    // Browsers follow `..` even if it is encoded, and half an emoji cannot be encoded.
    if (/^\.{0,2}$|\p{Surrogate}/u.test(text)) return undefined;
    parts[path] = encodeURIComponent(text);
  }
  return renderTemplate(template, parts);
}
