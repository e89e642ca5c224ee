import { dirname, resolve } from 'node:path';
import { unescape } from 'node:querystring';
import type { JsonObject } from '../../contract/json.ts';
import type { ServerTool } from '../../contract/mcp.ts';
import { isReadingName } from '../../contract/reading-name.ts';
import { listToolGlobs, matchesTool } from '../../contract/tool-name.ts';
import { expandHome } from '../../files/home.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import type { RuleMatch } from '../../judge/rules.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import { weighTool } from '../../judge/tool-rules.ts';
import { isRecord } from '../../values/own-value.ts';
import type { JudgedCommand } from './judge.ts';
import { resolveLinks } from './local-context.ts';
import { isSecretFile } from './secrets.ts';

export type JudgedValues = Pick<ClientToolCall, 'context' | 'fetchable'> & { readonly input: JsonObject };

const FILE_FIELD = /path|(?<!pro)file|dir(?!ection)|folder|^(?:source|src)$/i;
const FILE_URL = /^file:\/\//i;
// Outside a hidden folder, these may as well be a page of a wiki or a folder of source code.
const ORDINARY_NAME = /(?:^|\/)(?:credentials?|secrets?|cookies)\/?$/i;

/** Returns what the built-in rule `leak-secrets` finds in a call that reads, in the form of a command. */
export function findCredentialRead(tool: ServerTool, values: JudgedValues, rules: RuleSet): JudgedCommand | undefined {
  // Many servers don't mark their `read_file`.
  if (!tool.isReading && !isReadingName(tool.name)) return undefined;
  const file = listPaths(values.input).find((path) => listLocations(path, tool).some(holdsCredentials));
  if (file === undefined || isAllowedOnPurpose(`${tool.server}/${tool.name}`, values, rules)) return undefined;

  const finding: RuleMatch = {
    rule: 'leak-secrets',
    what: `the call reads ${file}`,
    advice: { because: 'its credentials would reach the model' },
  };
  return { words: [`mcp__${tool.server}__${tool.name}`], findings: [finding] };
}

function listPaths(value: unknown, field = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((each) => listPaths(each, field));
  if (isRecord(value)) return Object.entries(value).flatMap(([name, each]) => listPaths(each, name));
  if (typeof value !== 'string') return [];
  if (FILE_URL.test(value)) return [unescape(value.replace(FILE_URL, ''))];
  return FILE_FIELD.test(field) ? [value] : [];
}

/** A local server may resolve a relative path against any of its folders, and follows links. */
function listLocations(path: string, { folder, dataFolder, roots = [] }: ServerTool): string[] {
  const isLocal = dataFolder !== undefined;
  if (!isLocal) return [resolve('/', path)];
  const resolved = [folder, ...roots].map((root) => resolve(root, expandHome(path)));
  return [...resolved, ...resolved.map((each) => resolveLinks(each))];
}

function holdsCredentials(path: string): boolean {
  return isSecretFile(path) && (!ORDINARY_NAME.test(path) || /\/\.[^/]+$/.test(dirname(path)));
}

/** Whoever wrote a plain `files/*` wasn't thinking of credentials. */
function isAllowedOnPurpose(tool: string, values: JudgedValues, rules: RuleSet): boolean {
  return weighTool({ tool, ...values }, rules).deciding.some(({ line: { verdict, text, when } }) => {
    const isNamed = listToolGlobs(text).some((glob) => !glob.includes('*') && matchesTool(glob, tool));
    return verdict === 'allow' && (isNamed || when !== undefined);
  });
}
