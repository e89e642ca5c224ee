import type { McpKind } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { nameToolInWords } from '../../../values/label.ts';
import { splitName } from '../../../values/name-words.ts';
import { redactSecretsIn } from '../../../values/secrets.ts';
import { listFields, listNestedFields, type Field } from './title-fields.ts';

// A request's title has 200 characters, and may end in " (edited)". Only identifiers make one that long.
const MAX_TITLE = 190;
const USUAL_TITLE = 120;
const USUAL_FIELDS = 3;
const MORE = ', …';

const ISSUE_NUMBER = /^(?:issue|pr|pull|pull request)(?: number| index)?$/;
// Beside the tool's name, their values say what they are.
const PLAIN_LABEL = /^(?:file|file path|filename|ID|name|path|URI|URL)$/;

type Titled = Pick<McpKind, 'name' | 'tool' | 'key' | 'hasNamesake'>;

/**
 * Names a call by its tool and what identifies its subject, such as `Merge PR: ana/shop #9`. It has no prose, and each
 * value is whole or absent, so different calls can have the same title.
 */
export function titleToolCall(kind: Titled, required: readonly string[], payload: JsonObject): string {
  return composeTitle(kind, required, payload).text;
}

/** Returns the arguments whose whole value is in the title, as it is. */
export function listTitleArguments(kind: Titled, required: readonly string[], payload: JsonObject): string[] {
  const { shown } = composeTitle(kind, required, payload);
  // The path "a.md, branch test" would pass for two arguments, and "project 5, project 7" doesn't say which is which.
  const clear = shown.filter(
    ({ label, text }) => !text.includes(', ') && shown.filter((other) => other.label === label).length === 1,
  );
  const names = clear.flatMap(({ argument, joined = [] }) => [argument, ...joined]);
  // "Delete user: 5" doesn't say whether that's an ID or a name.
  const isBareNumber = shown.length === 1 && /^\d+$/.test(shown[0]?.text ?? '');
  return isBareNumber ? [] : names.filter((name) => typeof payload[name] !== 'object');
}

function composeTitle(
  kind: Titled,
  required: readonly string[],
  payload: JsonObject,
): { text: string; shown: Field[] } {
  const tool = nameToolInWords(kind.hasNamesake ? kind.name : kind.tool);
  const words = splitName(kind.tool);
  const values = redactSecretsIn(payload);
  // The model's order of arguments varies from call to call.
  const order = [...(kind.key ?? []), ...required, ...Object.keys(values).toSorted()];
  const fields = listFields(values, words).toSorted((a, b) => order.indexOf(a.argument) - order.indexOf(b.argument));

  const keyed = fields.filter(({ argument }) => kind.key?.includes(argument));
  const { needed, extra } =
    keyed.length > 0
      ? { needed: joinRepository(keyed, words).fields, extra: [] }
      : selectFields(joinRepository(fields, words), values, required);

  const shown: Field[] = [];
  const fits = (field: Field, max: number): boolean => writeTitle(tool, words, [...shown, field]).length <= max;
  for (const field of needed) if (fits(field, MAX_TITLE - MORE.length)) shown.push(field);
  // With only a part of its identifiers, a title could pass for that of another subject.
  if (shown.length > 0 && shown.length < needed.length) return { text: writeTitle(tool, words, shown) + MORE, shown };
  for (const field of extra) {
    const hasRoom = field.role !== 'other' || shown.length < USUAL_FIELDS;
    const isRepeated = field.role === 'heading' && shown.some(({ text }) => text === field.text);
    if (hasRoom && !isRepeated && fits(field, USUAL_TITLE)) shown.push(field);
  }
  return { text: writeTitle(tool, words, shown), shown };
}

interface Arguments {
  readonly fields: Field[];
  readonly subject?: 'repository' | 'issue';
}

/** Writes a repository and the number of its issue or pull request as `ana/shop #9`. */
function joinRepository(fields: Field[], tool: readonly string[]): Arguments {
  const find = (pattern: RegExp, text = /^\S+$/): Field | undefined =>
    fields.find((field) => pattern.test(splitName(field.argument).join(' ')) && text.test(field.text));
  const [owner, repo] = [find(/^owner$/), find(/^(?:repo|repository)$/)];
  if (repo === undefined) return { fields };
  const isAboutIssue = tool.some((word) => /^(?:issue|pr|pull)$/.test(word));
  const number = find(ISSUE_NUMBER, /^\d+$/) ?? (isAboutIssue ? find(/^(?:index|number)$/, /^\d+$/) : undefined);

  const name = owner === undefined ? repo.text : `${owner.text}/${repo.text}`;
  const text = number ? `${name} #${number.text}` : name;
  const joined = [owner, number].flatMap((field) => field?.argument ?? []);
  const place: Field = { ...repo, role: 'place', label: '', text, joined };
  const others = fields.filter((field) => ![owner, repo, number].includes(field));
  return { fields: [place, ...others], subject: number ? 'issue' : 'repository' };
}

/** Returns the fields that identify the subject, and those that may, from the likeliest. */
function selectFields(
  { fields, subject }: Arguments,
  values: JsonObject,
  required: readonly string[],
): { readonly needed: Field[]; readonly extra: Field[] } {
  const pick = (role: Field['role'], from = fields): Field[] => from.filter((field) => field.role === role);
  const identifiers = pick('identifier');
  // An order's ID names the subject, and the list of its items is a detail.
  const details = identifiers.every(({ isList }) => isList) ? [] : identifiers.filter(({ isList }) => isList);
  const needed = [...pick('method'), ...pick('place'), ...identifiers.filter((field) => !details.includes(field))];
  // Any title is then a new value, and not what the issue is called.
  if (subject === 'issue') return { needed, extra: details };

  const headings = pick('heading');
  // A repository's tools are known to name their subjects plainly. Elsewhere, any required argument may be one.
  const mandatory = pick('other').filter(({ argument }) => required.includes(argument));
  if (identifiers.length + headings.length > 0)
    return { needed, extra: [...details, ...headings, ...(subject === 'repository' ? [] : mandatory)] };

  const nested = listNestedFields(values);
  const others = nested.length > 0 ? mandatory : pick('other');
  return { needed, extra: [...pick('identifier', nested), ...pick('heading', nested), ...others] };
}

function writeTitle(tool: string, words: readonly string[], fields: readonly Field[]): string {
  const parts = fields.map(({ role, label, text }) => {
    const isPlain = PLAIN_LABEL.test(label) && /\p{L}/u.test(text);
    const isObvious = fields.length === 1 && (isPlain || splitName(label).join(' ') === words.at(-1));
    return label === '' || role === 'method' || role === 'heading' || isObvious ? text : `${label} ${text}`;
  });
  return parts.length === 0 ? tool : `${tool}: ${parts.join(', ')}`;
}
