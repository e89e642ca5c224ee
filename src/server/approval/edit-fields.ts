import type { InboxItem } from '../../contract/approval/request.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Json } from '../../contract/json.ts';
import { ownValue } from '../../values/own-value.ts';
import { InvalidJson, parseStrictJsonInput } from '../../contract/strict-json.ts';
import type { ShowField } from '../../judge/rule-line.ts';
import { findCurrency, formatField, readPath, type CallValues } from '../../judge/show.ts';
import { formatDateValue, readDateValue } from '../../values/date-text.ts';
import { toLabel } from '../../values/label.ts';
import { formatMoney, isAmountName, readCurrency } from '../../values/money.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { parseTypedDate, type TypingPlace } from '../../values/typed-date.ts';
import { explainCents, parseTypedMoney } from '../../values/typed-money.ts';
import { parseTypedDigits, parseTypedNumber, writeDigits, type Typed } from '../../values/typed-number.ts';

/** What the fields of a request depend on. */
export interface EditSetting extends TypingPlace {
  readonly item: Pick<InboxItem, 'action' | 'editable' | 'facts'>;
  readonly show: readonly ShowField[];
}

/** A field in which an approver changes a value, in the form in which the page shows it. */
export interface EditField {
  /** An argument such as `amount`, or a part of one, such as `items.0.price`. */
  readonly name: string;
  readonly argument: string;
  readonly label: string;
  readonly kind: 'text' | 'json' | 'money' | 'date' | 'word';
  /** The text with which the field starts. */
  readonly before: string;
  /** The currency or the time zone. */
  readonly unit?: string | undefined;
  readonly hint?: string | undefined;
  /** The entry of `show` that formats the value. */
  readonly shown?: ShowField | undefined;
  /** `values` have the other changes, because an amount is read in its new currency. */
  readonly parse: (text: string, values: CallValues) => Typed<Json>;
  readonly format: (value: Json, values: CallValues) => string;
}

type Editor = Omit<EditField, 'name' | 'argument' | 'label'>;

const INPUT = 'input.';

/** Returns a field for each editable argument, and for each amount and date within one that `show` names. */
export function listEditFields(setting: EditSetting): EditField[] {
  const { item, show } = setting;
  const { payload } = item.action;
  const values = readValues(setting);
  const formatted = show.filter((field) => field.format !== 'text');
  return item.editable.flatMap((argument) => {
    const named = [...formatted, ...show].find(({ path }) => path === INPUT + argument && !argument.includes('.'));
    const value = ownValue(payload, argument);
    const editor = (named && toShownEditor(named, setting)) ?? toPlainEditor(argument, value, named, setting);
    const parts = formatted.flatMap((field): EditField[] => {
      const { path = '', label } = field;
      const name = path.slice(INPUT.length);
      const isFirst = formatted.find((each) => each.path === path) === field;
      const isPart = isFirst && path.startsWith(`${INPUT}${argument}.`) && !Object.hasOwn(payload, name);
      const part = isPart && !argument.includes('.') ? toShownEditor(field, setting) : undefined;
      return part === undefined ? [] : [{ ...part, name, argument, label }];
    });
    const inCents = [named, ...parts.map(({ shown }) => shown)].find((field) => field?.isInCents);
    const hint = inCents && editor.kind !== 'money' ? explainCents(findCurrency(inCents, values)) : editor.hint;
    return [{ ...editor, name: argument, argument, label: named?.label ?? toLabel(argument), hint }, ...parts];
  });
}

export function readValues({ item }: Pick<EditSetting, 'item'>): Required<CallValues> {
  return { input: item.action.payload, context: item.facts?.context ?? {} };
}

/**
 * Returns a digest of the units in which a form shows its values, or an empty text if it shows them as they are. If the
 * rules gain `cents: true` while a page is open, its 12990 must not be read as 12,990.00 EUR.
 */
export function digestUnits(setting: Pick<EditSetting, 'item' | 'show'>): string {
  const { context } = readValues(setting);
  const units = setting.show.flatMap((field) => {
    const { path = '', format, isInCents = false } = field;
    const isEditable = path.startsWith(INPUT) && setting.item.editable.includes(path.split('.')[1] ?? '');
    const currency = findCurrency(field, { input: {}, context }) ?? '';
    return format !== 'text' && isEditable ? [[path, format, isInCents, currency]] : [];
  });
  return units.length === 0 ? '' : digestOf(units);
}

function toShownEditor(shown: ShowField, setting: EditSetting): Editor | undefined {
  const { item, zone } = setting;
  const values = readValues(setting);
  const value = readPath(values, shown.path ?? '');
  if (formatField(shown, values, zone) === undefined) return undefined;
  if (typeof value !== 'number' && typeof value !== 'string') return undefined;
  if (shown.format === 'date')
    return { ...toDateEditor(value, setting), before: formatDateValue(value, zone, false) ?? '', shown };

  const { isInCents } = shown;
  const currency = findCurrency(shown, values);
  const isCurrencyEditable = item.editable.some((name) => `${shown.currency}.`.startsWith(`${INPUT}${name}.`));
  return {
    kind: 'money',
    before: (formatMoney(value, { currency, isInCents }) ?? '').split(' ')[0] ?? '',
    unit: isCurrencyEditable ? undefined : currency,
    shown,
    parse: (text, now) => parseTypedMoney(text, value, { currency: findCurrency(shown, now), isInCents }),
    format: (each, now) => formatMoney(each, { currency: findCurrency(shown, now), isInCents }) ?? formatExact(each),
  };
}

function toDateEditor(value: number | string, place: TypingPlace): Editor {
  return {
    kind: 'date',
    before: String(value),
    unit: readDateValue(value)?.isZoned === true ? place.zone : undefined,
    parse: (text) => parseTypedDate(text, value, place),
    format: (each) => formatDateValue(each, place.zone) ?? formatExact(each),
  };
}

/** Without a format in `show`, the value itself says how it is edited. */
function toPlainEditor(
  name: string,
  value: Json | undefined,
  named: ShowField | undefined,
  setting: EditSetting,
): Editor {
  const plain = { before: formatExact(value), format: formatExact };
  const isFormatted = named !== undefined && named.format !== 'text';
  if (!isFormatted && (typeof value === 'number' || typeof value === 'string')) {
    const amount = isAmountName(name) ? formatMoney(value) : undefined;
    // A whole number may count cents, so it is a plain number.
    if (amount !== undefined && String(value).includes('.'))
      return {
        kind: 'money',
        before: typeof value === 'string' ? value : amount,
        parse: (text, { input }) =>
          parseTypedMoney(text, value, { currency: readCurrency(input['currency']), isGuessed: true }),
        format: (each) => formatMoney(each) ?? formatExact(each),
      };
    if (typeof value === 'string' && amount !== undefined) return { ...plain, kind: 'word', parse: parseNumberAsText };
    if (typeof value === 'string' && readDateValue(value) !== undefined) return toDateEditor(value, setting);
  }
  if (typeof value === 'number') return { ...plain, kind: 'word', parse: (text) => parseTypedNumber(text, value) };
  if (typeof value === 'boolean') return { ...plain, kind: 'word', parse: parseBoolean };
  if (typeof value !== 'string') return { ...plain, kind: 'json', parse: parseJson };
  if (setting.show.some(({ currency }) => currency === INPUT + name) && readCurrency(value) !== undefined)
    return { ...plain, kind: 'word', parse: (text) => parseCurrency(text, value) };
  if (isFormatted && /^[^\n]*\d[^\n]*$/.test(value)) {
    const hint = `This is sent exactly as you type it. The agent wrote ${quoteInvalidValue(value)}.`;
    return { ...plain, kind: 'word', hint, parse: (text) => parseLikeOriginal(text.trim(), value, named) };
  }
  // Browsers send the same line breaks for all texts, but programs on Windows may need theirs.
  const isWindowsText = value.includes('\r\n') && !/(?<!\r)\n/.test(value);
  return { ...plain, kind: 'text', parse: (text) => ({ value: isWindowsText ? text.replaceAll('\n', '\r\n') : text }) };
}

function formatExact(value: Json | undefined): string {
  return typeof value === 'string' ? value : JSON.stringify(value ?? null, null, 2);
}

function parseNumberAsText(text: string): Typed<string> {
  const digits = parseTypedDigits(text);
  return 'problem' in digits ? digits : { value: writeDigits(digits.value) };
}

/** Mandate cannot tell whether `01/05/2027` is in January, so it only checks that a date of digits keeps its pattern. */
function parseLikeOriginal(text: string, before: string, { format }: ShowField): Typed<string> {
  const toPattern = (each: string): string => each.replaceAll(/\d/g, '0');
  if (format !== 'date' || /\p{L}/u.test(before) || toPattern(text) === toPattern(before)) return { value: text };
  return { problem: `${quoteInvalidValue(text)} is in the wrong format. Type it like ${before}.` };
}

function parseBoolean(text: string): Typed<boolean> {
  if (/^(?:true|yes|ja|wahr)$/i.test(text.trim())) return { value: true };
  if (/^(?:false|no|nein|falsch)$/i.test(text.trim())) return { value: false };
  return { problem: `${quoteInvalidValue(text)} is neither true nor false. Type one of the two.` };
}

/** Keeps the case, because payment providers take either `usd` or `USD`. */
function parseCurrency(text: string, before: string): Typed<string> {
  const code = readCurrency(text.trim());
  if (code === undefined) return { problem: `${quoteInvalidValue(text)} is not a currency. Type a code such as EUR.` };
  return { value: before === before.toLowerCase() ? code.toLowerCase() : code };
}

function parseJson(text: string): Typed<Json> {
  try {
    return { value: parseStrictJsonInput(text) as Json };
  } catch (error) {
    if (!(error instanceof InvalidJson)) throw error;
    return { problem: `The text is not valid JSON: ${error.message}. Write text in quotes, and numbers like 1234.56.` };
  }
}
