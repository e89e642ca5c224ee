import type { JsonObject } from '../contract/json.ts';
import { toSafeText } from '../policy/plain-text.ts';
import { readValueByName } from '../policy/run/template-context.ts';
import { listPlaceholders, renderTemplate } from '../policy/run/template.ts';
import { redactSecretsIn } from '../policy/secrets.ts';
import type { RuleLine } from './rule-line.ts';
import type { ClientToolCall } from './tools.ts';

const MAX_TITLE = 120;

/** Fills in the title of a line. Returns undefined if it has none, or if an argument that it names is missing. */
export function renderTitle(line: RuleLine | undefined, { tool, input }: ClientToolCall): string | undefined {
  if (line?.title === undefined) return undefined;
  const names = { tool, input: redactSecretsIn(input as JsonObject) };
  if (listPlaceholders(line.title).some((name) => (readValueByName(names, name) ?? null) === null)) return undefined;
  const text = renderTemplate(line.title, names).replaceAll(/\s+/g, ' ').trim();
  return text === '' ? undefined : toSafeText(text, MAX_TITLE);
}
