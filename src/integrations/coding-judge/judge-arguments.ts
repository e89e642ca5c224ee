import { toServerName } from '../../contract/tool-name.ts';
import type { Context } from '../../judge/context.ts';
import {
  listCommandLines,
  listCommands,
  listSql,
  listFieldTexts,
  toToolName,
  unwrapArguments,
  type ToolName,
} from './arguments.ts';
import { judgeHttpRequest } from './detect/http.ts';
import { isHarmlessAddress } from './detect/request.ts';
import { changesDatabase } from './detect/sql-statements.ts';
import { judgeSqlText } from './detect/sql.ts';
import { classifyDatabase } from './detect/target.ts';
import { judgeCommand, type JudgedCommand } from './judge.ts';
import type { RuleMatch } from '../../judge/rules.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import { judgeShellCall } from './shell-call.ts';
import { Scope } from './shell/scope.ts';

type Input = Readonly<Record<string, unknown>>;

const TARGET_FIELDS = /database|^db|host|project|branch|env|connection|ur[il]/i;

interface JudgedArguments {
  readonly commands: readonly JudgedCommand[];
  /** What the tool does itself: its SQL and its HTTP request. */
  readonly own: JudgedCommand;
}

/** Judges the SQL, commands, code and URL in the arguments of any tool or kind. */
export function judgeArguments(tool: string, name: ToolName, given: Input, context: Context): JudgedArguments {
  const input = unwrapArguments(given);
  const sql = listSql(name, input);
  const findings = [...judgeSql(sql, name, input, context), ...judgeUrl(input)];
  const commands = listCommands(name, input).flatMap((command) => judgeCommand(command, context));
  // A server on Windows may also pass its commands to PowerShell or `cmd`.
  const lines = context.platform === 'windows' ? listCommandLines(name, input) : [];
  return {
    commands: [...commands, ...lines.flatMap((line) => judgeShellCall({ tool }, line, context))],
    own: { words: [tool], findings, ...(sql.length > 0 && { changesDatabase: () => sql.some(changesDatabase) }) },
  };
}

/**
 * Judges an application's own tool or a kind, and returns nothing if its arguments have nothing to judge. Its name isn't
 * held against it: whoever wrote `delete_account` knows what it does, and governs it with a rule of their own.
 */
export function judgeOwnArguments({ tool, input }: ClientToolCall, context: Context): readonly JudgedCommand[] {
  const [, server = '', name = tool] = /^(.+?)\/(.+)$/.exec(toServerName(tool)) ?? [];
  const { commands, own } = judgeArguments(tool, toToolName(server, name), input, context);
  const isEmpty = commands.length === 0 && own.findings.length === 0 && own.changesDatabase === undefined;
  return isEmpty ? [] : [...commands, own];
}

function judgeSql(texts: readonly string[], { server }: ToolName, input: Input, context: Context): RuleMatch[] {
  if (texts.length === 0) return [];
  const scope = new Scope(context.folder ?? context.project, context.home, context.platform);
  const target = classifyDatabase('', [server, ...listFieldTexts(input, TARGET_FIELDS)], scope);
  return texts.flatMap((text) => judgeSqlText(text, target));
}

function judgeUrl(input: Input): readonly RuleMatch[] {
  const [url = ''] = listFieldTexts(input, /^url$/);
  if (!/^https?:/.test(url) || isHarmlessAddress(url)) return [];
  const [method = 'GET'] = listFieldTexts(input, /^method$/);
  return judgeHttpRequest({ method: method.toUpperCase(), url, body: input['body'] ?? '' });
}
