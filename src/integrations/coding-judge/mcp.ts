import { quoteForShell } from '../../values/plain-text.ts';
import type { Context } from '../../judge/context.ts';
import { judgeHttpRequest } from './detect/http.ts';
import { isHarmlessAddress } from './detect/request.ts';
import { judgeSqlText } from './detect/sql.ts';
import { classifyDatabase } from './detect/target.ts';
import { judgeCommand, type JudgedCommand } from './judge.ts';
import { ruleMatch, type RuleMatch, type RuleName } from '../../judge/rules.ts';
import { judgeShellCall } from './shell-call.ts';
import { Scope } from './shell/scope.ts';

type Input = Readonly<Record<string, unknown>>;

// Words in a tool's name, and their rule. The first match counts.
const TOOL_WORDS: readonly (readonly [RuleName, RegExp])[] = [
  [
    'drop-data',
    /\b(?:drop|truncate|reset) (?:database|db|table|schema|collection|branch)\b|\b(?:database|db) (?:drop|reset)\b/,
  ],
  [
    'destroy-infrastructure',
    /\b(?:delete|destroy|remove|terminate) (?:\w+ )?(?:project|database|volume|service|cluster|bucket|repository|repo|environment|instance|app|server|namespace|account|organization|stack|zone)s?\b/,
  ],
  ['merge', /\bmerge (?:pull|merge|pr|mr|branch)/],
  [
    'payments-and-messages',
    /\b(?:send(?! (?:keys?|keystrokes?|input|text|command|request|signal)\b)|post message|reply|refund|pay|payment|payout|charge|transfer|invoice|post tweet|tweet|broadcast|notify)\b/,
  ],
  ['publish', /\bpublish|\b(?:create|edit) release\b/],
  ['deploy', /\b(?:deploy|redeploy|rollback|promote|trigger workflow|run workflow)\b/],
  [
    'grant-access',
    /\b(?:grant|invite|add (?:collaborator|member|user)|create (?:api )?(?:key|token)|set (?:secret|permission|role))/,
  ],
  ['destructive-call', /\b(?:delete|destroy|(?<!drag (?:and )?)drop|purge|wipe|terminate|erase|archive)\b/],
];
const READING =
  /^(?:get|list|search|read|fetch|find|describe|query|show|view|check|count|preview|validate|lookup|retrieve|download|draft|create draft|analyze|explain)\b|\b(?:status|info|history|details|list|count|stats)$/;
// Their actions are those of a mouse and a keyboard.
const BROWSERS = /browser|playwright|puppeteer|selenium|chrome|firefox|webdriver|appium/i;

// The query of another tool is a search, such as "truncate text in css".
const DATABASE_TOOLS =
  /sql|postgres|database|db(?![a-z])|supabase|neon|snowflake|bigquery|clickhouse|duckdb|redshift|(?:run|execute|exec)_?quer/i;
const FILE_SERVERS = /^(?:filesystem|fs|files?|desktop[\w-]*|editor|serena|text[\w-]*)$/i;
const RUNS_CODE = /\b(?:run|exec|execute|eval|evaluate|shell|bash|terminal|repl|batch|interpreter)\b/;
const INTERPRETERS: readonly (readonly [RegExp, string])[] = [
  [/\b(?:shell|bash|sh|zsh|terminal)\b/, 'bash -c'],
  [/\b(?:powershell|pwsh)\b/, 'pwsh -Command'],
  [/\b(?:python\d?|py)\b/, 'python -c'],
  [/\b(?:javascript|typescript|js|ts|node)\b/, 'node -e'],
  [/\bruby\b/, 'ruby -e'],
];

const COMMAND_FIELDS = /^(?:\w*_)?(?:commands?|cmds?|script)$/i;
const CODE_FIELDS = /sql|quer|statement|command|cmd|script|^(?:url|code|keys|args|arguments)$/i;

/** Returns whether a call of an MCP tool is short and has no code to read, so that judging it is quick. */
export function isPlainMcpCall(tool: string, input: Input): boolean {
  const isPlain = tool.startsWith('mcp__') && !Object.keys(input).some((field) => CODE_FIELDS.test(field));
  return isPlain && JSON.stringify(input).length <= 500;
}

/** Judges a call of an MCP server, or of a tool that is not known, by its name and the names of its fields. */
export function judgeMcpCall(
  tool: string,
  input: Readonly<Record<string, unknown>>,
  context: Context,
): readonly JudgedCommand[] {
  const parts = /^mcp__(.+?)__(.+)$/.exec(tool) ?? /^mcp_(.+?)_(.+)$/.exec(tool) ?? /^MCP:()(.+)$/.exec(tool);
  const [, server = '', own = tool] = parts ?? [];
  const words = own
    .replaceAll(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replaceAll(/[^a-z]+/g, ' ');
  const name = words.startsWith(`${server.toLowerCase()} `) ? words.slice(server.length + 1) : words;
  const scope = new Scope(context.folder ?? context.project, context.home, context.platform);
  const target = classifyDatabase(
    '',
    [server, ...listTexts(input, /database|^db|host|project|branch|env|connection|ur[il]/i)],
    scope,
  );
  const sqlFields = DATABASE_TOOLS.test(tool) ? /sql|query|queries|statement/i : /sql|statement/i;
  const findings: RuleMatch[] = listTexts(input, sqlFields).flatMap((sql) => judgeSqlText(sql, target));
  const [url = ''] = listTexts(input, /^url$/);
  if (/^https?:/.test(url) && !isHarmlessAddress(url)) {
    const [method = 'GET'] = listTexts(input, /^method$/);
    findings.push(...judgeHttpRequest({ method: method.toUpperCase(), url, body: input['body'] ?? '' }));
  }
  // Cursor does not name the server.
  const isFile = FILE_SERVERS.test(server) || (server === '' && /\b(?:file|directory)$/.test(name));
  if (parts !== null && !isFile && !READING.test(name) && !BROWSERS.test(tool)) {
    const rule = TOOL_WORDS.find(([, pattern]) => pattern.test(name))?.[0];
    if (rule !== undefined) findings.push(ruleMatch(rule, server === '' ? own : `${server}: ${own}`));
  }
  const typed = /tmux|terminal|shell/i.test(tool) ? listTexts(input, /^keys$/) : [];
  const commands = [...listCommands(name, input), ...typed, ...(isFile ? listFileCommands(name, input) : [])];
  const judged = commands.flatMap((command) => judgeCommand(command, context));
  // A server on Windows may also pass its commands to PowerShell or `cmd`.
  const lines = context.platform === 'windows' ? listTexts(input, COMMAND_FIELDS) : [];
  const onWindows = lines.flatMap((line) => judgeShellCall({ tool }, line, context));
  return [...judged, ...onWindows, { words: [tool], findings }];
}

/** Returns the texts in the fields with such a name, also from lists and from the objects in these. */
function listTexts(input: Input, field: RegExp): readonly string[] {
  return Object.entries(input).flatMap(([key, value]) =>
    (field.test(key) ? [value].flat() : []).flatMap((each: unknown) => {
      if (typeof each === 'string') return [each];
      return typeof each === 'object' && each !== null ? listTexts(each as Input, field) : [];
    }),
  );
}

function listCommands(toolWords: string, input: Input): readonly string[] {
  const [language = toolWords] = listTexts(input, /^(?:language|lang|runtime)$/);
  // Claude Code's `executeCode` runs a cell of a Jupyter notebook.
  const named = language === 'execute code' ? 'python' : language.toLowerCase();
  const interpreter = INTERPRETERS.find(([names]) => names.test(named))?.[1];
  const runsCode = RUNS_CODE.test(toolWords) && (interpreter !== undefined || language === toolWords);
  const code = runsCode ? listTexts(input, /^code$/) : [];
  const lines = listTexts(input, COMMAND_FIELDS);
  // A list is either several commands, or one program with its arguments.
  const words = [...lines, ...listTexts(input, /^(?:args|arguments)$/)];
  const isProgram = words.length > 1 && !/\s/.test(words[0] ?? '');
  return [
    ...code.map((text) => `${interpreter ?? 'bash -c'} ${quoteForShell(text)}`),
    ...lines,
    ...(language === 'execute code' ? code : []),
    ...(isProgram ? [words.map(quoteForShell).join(' ')] : []),
  ];
}

/** Returns the shell commands with the same effect as a file tool. Tools that only read have none. */
function listFileCommands(toolWords: string, input: Input): readonly string[] {
  const paths = listTexts(input, /^(?:path|file_?path|relative_path|source)$/i).map(quoteForShell);
  if (/\b(?:delete|remove)\b/.test(toolWords)) return paths.map((path) => `rm -rf ${path}`);
  if (/\bwrite\b/.test(toolWords)) return paths.map((path) => `: > ${path}`);
  return /\b(?:edit|replace|insert|append|move)\b/.test(toolWords) ? paths.map((path) => `: >> ${path}`) : [];
}
