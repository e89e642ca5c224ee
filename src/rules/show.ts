import { isRecord } from '../values/own-value.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { RuleLine, ShowField } from '../judge/rule-line.ts';
import { isValuePath, listFactsInFields, parseWebAddress } from '../judge/show.ts';
import { readCurrency } from '../values/money.ts';
import { listPlaceholders } from '../policy/run/template.ts';
import { describeUnknownWord, LineFault, type Fields } from './fields.ts';

const FORMATS = ['text', 'money', 'date'] as const;
const SHOW_FIELDS = [...FORMATS, 'link', 'currency', 'cents', 'was'];
const MAX_LABELS = 20;
const MAX_LABEL_LENGTH = 40;

const A_PATH = 'an argument or a fact, such as input.order or context.customer.name';

/** Parses the field `show`, which maps labels to arguments and facts. */
export function parseShow(value: unknown, kind: RuleLine['kind']): ShowField[] {
  const entries = isRecord(value) ? Object.entries(value) : [];
  if (entries.length === 0 || entries.length > MAX_LABELS)
    throw new LineFault(`"show" must have 1 to ${MAX_LABELS} labels with values, such as Order: input.order`, 'show');
  return entries.map(([label, entry]) => {
    if (label.trim() === '' || label.length > MAX_LABEL_LENGTH)
      throw new LineFault(`a label in "show" must have 1 to ${MAX_LABEL_LENGTH} characters`, 'show', label);
    const field = parseField(label, entry);
    if (kind !== 'tool' && listFactsInFields([field]).length > 0)
      throw createFault(label, 'only a tool rule can read context, because only tool calls have facts');
    return field;
  });
}

function parseField(label: string, entry: unknown): ShowField {
  if (isValuePath(entry)) return { label, format: 'text', path: entry };
  if (!isRecord(entry)) throw createFault(label, `the value must be ${A_PATH}`);
  const unknown = Object.keys(entry).find((name) => !SHOW_FIELDS.includes(name));
  if (unknown !== undefined) throw createFault(label, describeUnknownWord(unknown, SHOW_FIELDS), unknown);
  const [format, second] = FORMATS.filter((name) => name in entry);
  if (second !== undefined || (format === undefined && !('link' in entry)))
    throw createFault(label, 'write one of text, money and date, or a link, as in { money: input.amount }');
  const given = format === undefined ? undefined : entry[format];
  if (format !== undefined && !isValuePath(given)) throw createFault(label, `"${format}" must be ${A_PATH}`, format);
  const link = 'link' in entry ? parseLink(label, entry['link']) : undefined;
  // A link alone shows the value that leads to it.
  const path = [given, link, listPlaceholders(link ?? '').at(-1)].find(isValuePath);
  const was = 'was' in entry ? parseOldValue(label, entry['was'], path) : undefined;
  return { label, format: format ?? 'text', ...omitUndefined({ path, link, was }), ...parseUnit(label, entry) };
}

function parseOldValue(label: string, was: unknown, path = ''): string {
  if (isValuePath(was) && was.startsWith('context.') && path.startsWith('input.')) return was;
  const example = '{ text: input.fields, was: context.account }';
  throw createFault(label, `"was" must be the fact that an argument replaces, as in ${example}`, 'was');
}

function parseUnit(label: string, entry: Fields): Pick<ShowField, 'currency' | 'isInCents'> {
  const name = ['currency', 'cents'].find((each) => each in entry);
  if (name !== undefined && !('money' in entry))
    throw createFault(label, `"${name}" has no effect here; it only works with "money"`, name);
  const { currency: given, cents } = entry;
  const currency = isValuePath(given) ? given : readCurrency(given);
  if ('currency' in entry && currency === undefined)
    throw createFault(label, '"currency" must be a code such as EUR, or a value such as input.currency', 'currency');
  if ('cents' in entry && typeof cents !== 'boolean')
    throw createFault(label, '"cents" must be true or false', 'cents');
  return omitUndefined({ currency, isInCents: cents === true || undefined });
}

function parseLink(label: string, link: unknown): string {
  if (isValuePath(link)) return link;
  const text = typeof link === 'string' ? link.trim() : '';
  const unknown = listPlaceholders(text).find((name): boolean => !isValuePath(name));
  if (unknown !== undefined) throw createFault(label, `{{ ${unknown} }} must be ${A_PATH}`, 'link');
  if (/^https?:\/*[^/?#\\]*\{\{/i.test(text))
    throw createFault(label, 'the host of "link" must be fixed, so that an agent cannot choose it', 'link');
  const sample = text.replaceAll(/\{\{[^{}]*\}\}/g, 'x');
  if (parseWebAddress(sample) !== undefined && !/[{}]/.test(sample)) return text;
  const example = "'https://shop.example.com/orders/{{ input.order }}'";
  throw createFault(label, `"link" must be a web address such as ${example}, or a value such as input.url`, 'link');
}

function createFault(label: string, cause: string, ...path: string[]): LineFault {
  return new LineFault(`in "${label}" of "show", ${cause}`, 'show', label, ...path);
}
