import { quoteForShell } from '../../values/plain-text.ts';
import type { Context } from '../../judge/context.ts';
import { isQuickToRead, listFieldTexts, toToolName } from './arguments.ts';
import { judgeArguments } from './judge-arguments.ts';
import { judgeCommand, type JudgedCommand } from './judge.ts';
import { ruleMatch, type RuleMatch, type RuleName } from '../../judge/rules.ts';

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

const FILE_SERVERS = /^(?:filesystem|fs|files?|desktop[\w-]*|editor|serena|text[\w-]*)$/i;

/** Returns whether a call of an MCP tool is short and has no command to read, so that judging it is quick. */
export function isPlainMcpCall(tool: string, input: Input): boolean {
  return tool.startsWith('mcp__') && isQuickToRead(input);
}

/** Judges a call of an MCP server, or of a tool that is not known, by its name and its arguments. */
export function judgeMcpCall(tool: string, input: Input, context: Context): readonly JudgedCommand[] {
  const parts = /^mcp__(.+?)__(.+)$/.exec(tool) ?? /^mcp_(.+?)_(.+)$/.exec(tool) ?? /^MCP:()(.+)$/.exec(tool);
  const name = toToolName(parts?.[1] ?? '', parts?.[2] ?? tool);
  const { server, words } = name;
  const { commands, own } = judgeArguments(tool, name, input, context);
  // Cursor does not name the server.
  const isFile = FILE_SERVERS.test(server) || (server === '' && /\b(?:file|directory)$/.test(words));
  if (isFile) {
    const changes = listFileCommands(words, input).flatMap((command) => judgeCommand(command, context));
    return [
      ...commands,
      ...changes,
      { ...own, findings: [...own.findings, ...findMovedGuardrails(words, input, context)] },
    ];
  }

  const isTelling = parts !== null && !READING.test(words) && !BROWSERS.test(tool);
  const rule = isTelling ? TOOL_WORDS.find(([, pattern]) => pattern.test(words))?.[0] : undefined;
  if (rule === undefined) return [...commands, own];
  const byName = ruleMatch(rule, server === '' ? name.own : `${server}: ${name.own}`);
  return [...commands, { ...own, findings: [...own.findings, byName] }];
}

/** A move also replaces its destination, and takes along all that is in a folder. */
function findMovedGuardrails(toolWords: string, input: Input, context: Context): readonly RuleMatch[] {
  const paths = [/^source$/i, /^destination$/i].flatMap((field) => listFieldTexts(input, field));
  if (!/\bmove\b/.test(toolWords) || paths.length < 2) return [];
  return judgeCommand(`mv -- ${paths.map(quoteForShell).join(' ')}`, context)
    .flatMap(({ findings }) => findings)
    .filter(({ rule }) => rule === 'change-guardrails');
}

/** Returns the shell commands with the same effect as a file tool. Tools that only read have none. */
function listFileCommands(toolWords: string, input: Input): readonly string[] {
  const paths = listFieldTexts(input, /^(?:path|file_?path|relative_path|source)$/i).map(quoteForShell);
  if (/\b(?:delete|remove)\b/.test(toolWords)) return paths.map((path) => `rm -rf ${path}`);
  if (/\bwrite\b/.test(toolWords)) return paths.map((path) => `: > ${path}`);
  return /\b(?:edit|replace|insert|append|move)\b/.test(toolWords) ? paths.map((path) => `: >> ${path}`) : [];
}
