import type { Json, JsonObject } from '../../contract/json.ts';
import { RULES_FILE } from '../../judge/project.ts';
import { isShellTool } from '../../judge/tool-names.ts';
import { INCIDENTAL_FIELDS } from '../../integrations/coding-judge/tools.ts';
import type { RepeatedCall } from '../../policy/call/repeated-call.ts';

// Other characters have a meaning in patterns, so the line would match further tools.
const PLAIN_TOOL = /^[\w./:@-]+$/;
const PLAIN_COMMAND = /^[\w./:@=+ -]+$/;
// People must be able to check the line.
const MAX_LENGTH = 500;

/**
 * Returns the entry of `allow` for exactly this call, in ASCII, or undefined if there is none. It uses a condition,
 * because the pattern `npm publish` would also allow further arguments.
 */
export function createAllowLine({ tool, input, isFromHook }: RepeatedCall, subject?: string): string | undefined {
  // The record lacks the credential that the call had.
  if (!PLAIN_TOOL.test(tool) || JSON.stringify(input).includes('[removed]')) return undefined;
  const condition = isFromHook && isShellTool(tool) ? toShellCondition(input) : `input == ${toLiteral(input)}`;
  const name = /^(?!(?:true|false|null)$)[a-z][\w./-]*$/i.test(tool) ? tool : quoteForYaml(tool);
  const line = `- { ${subject ?? `tool: ${name}`}, when: ${quoteForYaml(condition)} }`;
  return line.length > MAX_LENGTH ? undefined : line;
}

/** Returns the same entry with `run:`, because only that is a special case of a line about the command. */
export function createAllowLineForCommand(call: RepeatedCall): string | undefined {
  const command = call.command?.replace(/\s+# ask:.*$/, '') ?? '';
  return PLAIN_COMMAND.test(command) ? createAllowLine(call, `run: ${quoteForYaml(command)}`) : undefined;
}

/** Returns a whole rules file around a line. Its test fails if the built-in rules are turned off. */
export function createFirstFile(line: string): string {
  return `version: 2\nallow:\n  ${line}\ntests:\n  - { write: ${RULES_FILE}, expect: deny }`;
}

/** Other arguments, such as `workdir`, would change what the command does. */
function toShellCondition(input: JsonObject): string {
  const equal = Object.entries(input).map(([name, value]) => `${toField(name)} == ${toLiteral(value)}`);
  return [...equal, `input.all(key, key in ${toLiteral([...Object.keys(input), ...INCIDENTAL_FIELDS])})`].join(' && ');
}

function toField(name: string): string {
  return /^[a-z]\w*$/i.test(name) ? `input.${name}` : `input[${toLiteral(name)}]`;
}

/** Returns a value in CEL, where the numbers of JSON are doubles. */
function toLiteral(value: Json): string {
  if (typeof value === 'string') return JSON.stringify(value).replaceAll(/[^ -~]/gu, escapeCharacter);
  if (typeof value === 'number') return /^-?\d+$/.test(String(value)) ? `${value}.0` : String(value);
  if (typeof value !== 'object' || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(toLiteral).join(', ')}]`;
  const members = Object.entries(value).map(([name, each]) => `${toLiteral(name)}: ${toLiteral(each)}`);
  return `{${members.join(', ')}}`;
}

function escapeCharacter(character: string): string {
  const code = (character.codePointAt(0) ?? 0).toString(16);
  return code.length > 4 ? `\\U${code.padStart(8, '0')}` : `\\u${code.padStart(4, '0')}`;
}

function quoteForYaml(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}
