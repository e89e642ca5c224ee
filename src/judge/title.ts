import type { Json, JsonObject } from '../contract/json.ts';
import { labelTool } from '../values/label.ts';
import { completeDecimals, guessMoney } from '../values/money.ts';
import { toSafeText } from '../values/plain-text.ts';
import { readValueByName } from '../policy/run/template-context.ts';
import { listPlaceholders, renderTemplate } from '../policy/run/template.ts';
import { redactSecretsIn } from '../values/secrets.ts';
import type { RuleLine, ShowField } from './rule-line.ts';
import { findCurrency, formatField, readPath, type CallValues } from './show.ts';
import type { ClientToolCall } from './tool-names.ts';

const MAX_TITLE = 120;

interface TitleFormat {
  readonly field: (field: ShowField, values: CallValues) => string | undefined;
  readonly list: (items: Json[]) => string;
}

/** Programs read stored titles, and a title's rule is found by rendering it again, so this format can't change. */
const STORED: TitleFormat = {
  field: (field, values) => formatField(field, values, 'UTC'),
  list: (items) => JSON.stringify(items),
};

/**
 * Fills in the title of a line, with values as `show` formats them. Returns undefined if an argument that it names is
 * missing, or if the line has neither a title nor an amount to show.
 */
export function renderTitle(
  { title, show = [] }: Pick<RuleLine, 'title'> & { readonly show?: RuleLine['show'] | undefined },
  { tool, input }: ClientToolCall,
  format: TitleFormat = STORED,
): string | undefined {
  // Notifications and the ledger get the title, so it is made without facts, even if the currency is one.
  const names = { tool, input: redactSecretsIn(input as JsonObject) };
  if (title === undefined) return titleByAmount(tool, show, names);
  const paths = listPlaceholders(title);
  if (paths.some((path) => (readValueByName(names, path) ?? null) === null)) return undefined;
  const formatted = paths.flatMap((path) => {
    const text = formatValue(path, { title, show }, names, format);
    return text === undefined ? [] : [[path, text] as const];
  });
  const text = renderTemplate(title, { ...names, ...Object.fromEntries(formatted) })
    .replaceAll(/\s+/g, ' ')
    .trim();
  return text === '' ? undefined : toSafeText(text, MAX_TITLE);
}

/** Returns `Create payout 4,820.50 USD in billing`, where lists and notifications would otherwise say 482050. */
function titleByAmount(tool: string, show: readonly ShowField[], values: CallValues): string | undefined {
  const field = show.find(({ format, path }) => format === 'money' && path?.startsWith('input.'));
  const amount = field && formatField(field, values, 'UTC');
  if (amount === undefined) return undefined;
  const { label, server } = labelTool(tool);
  return toSafeText(`${label} ${amount}${server === undefined ? '' : ` in ${server}`}`, MAX_TITLE);
}

function formatValue(
  path: string,
  { title, show }: Required<Pick<RuleLine, 'title' | 'show'>>,
  values: CallValues,
  format: TitleFormat,
): string | undefined {
  const field = show.find((each) => each.path === path && each.format !== 'text');
  if (field === undefined) {
    const isAfterSign =
      title
        .replaceAll(/\s/g, '')
        .match(/(?<=\p{Sc}\{\{)[^{}]+/gu)
        ?.includes(path) === true;
    const value = readPath(values, path);
    if (Array.isArray(value)) return format.list(value);
    return isAfterSign ? completeDecimals(value) : guessMoney(path, value);
  }
  const text = format.field(field, values);
  const currency = findCurrency(field, values);
  // A title that names the currency itself would have it twice.
  const isNamed = currency !== undefined && title.split(/[^\w.]+|\.$/).includes(field.currency ?? '');
  return isNamed ? text?.replace(` ${currency}`, '') : text;
}
