import { isShellTool } from '../../judge/tool-names.ts';
import { isRecord } from '../../values/own-value.ts';
import { quoteForShell } from '../../values/plain-text.ts';
import { changesDatabase, listChangingStatements } from './detect/sql-statements.ts';

type Input = Readonly<Record<string, unknown>>;

/** The name of a tool, which says how its arguments are meant. */
export interface ToolName {
  /** Empty for an application's own tool, and in Cursor. */
  readonly server: string;
  /** Without the server. */
  readonly own: string;
  /** In lower case and with spaces, such as `run query`. */
  readonly words: string;
}

const DATABASE_TOOLS =
  /sql|postgres|database|db(?![a-z])|supabase|neon|snowflake|bigquery|clickhouse|duckdb|redshift|(?:run|execute|exec)_?quer/i;
const QUERY_TOOLS = /^(?:(?:read|write|run|execute|exec|raw|select) )?(?:query|queries|statements?)$/;
const EXECUTING_TOOLS = /\b(?:run|exec|execute|migration)\b|\b(?:sql|query)$/;
const SEARCH_TOOLS = /\b(?:search|find|docs|documentation)\b/;
const RUNS_CODE = /\b(?:run|exec|execute|eval|evaluate|shell|bash|terminal|repl|batch|interpreter)\b/;
const INTERPRETERS: readonly (readonly [RegExp, string])[] = [
  [/\b(?:shell|bash|sh|zsh|terminal)\b/, 'bash -c'],
  [/\b(?:powershell|pwsh)\b/, 'pwsh -Command'],
  [/\b(?:python\d?|py)\b/, 'python -c'],
  [/\b(?:javascript|typescript|js|ts|node)\b/, 'node -e'],
  [/\bruby\b/, 'ruby -e'],
];

const SQL_FIELDS = /sql/i;
const QUERY_FIELDS = /^(?!.*sql).*(?:query|queries|statement)|^q$/i;
// `input` is what `govern` calls the argument of a tool that takes a single text.
const GENERAL_FIELDS = /^(?:input|text|code|script|command)$/;
const COMMAND_FIELDS = /^(?:\w*_)?(?:commands?|cmds?|script)$/i;
const CODE_FIELDS = /sql|quer|statement|command|cmd|(?<!de)script|^(?:q|input|text|url|code|keys|args|arguments)$/i;
const SLOW_FIELDS = /command|cmd|(?<!de)script|^(?:input|url|code|keys|args|arguments)$/i;

const SENTENCE_START = /^\p{Lu}\p{Ll}*[,:.!?]? /u;
const SHELL_SYNTAX = /[/\\|<>`~=]|&&|\$[({a-z]|\s-+\w/i;

export function toToolName(server: string, own: string): ToolName {
  const words = own
    .replaceAll(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replaceAll(/[^a-z]+/g, ' ');
  return { server, own, words: words.startsWith(`${server.toLowerCase()} `) ? words.slice(server.length + 1) : words };
}

/** A tool with one typed parameter, as is common in Python, has its arguments inside of that. */
export function unwrapArguments(input: Input): Input {
  const entries = Object.entries(input);
  const [field = '', value] = entries[0] ?? [];
  return entries.length === 1 && isRecord(value) && /^(?:params|input|request|args|arguments)$/.test(field)
    ? value
    : input;
}

/** Returns false if the names of a call's fields rule out SQL, commands, code and URLs. */
export function mayHaveCode(input: Input): boolean {
  return Object.keys(unwrapArguments(input)).some((field) => CODE_FIELDS.test(field));
}

/** Returns whether a call is short and has at most SQL to read, so that judging it needs no time limit. */
export function isQuickToRead(input: Input): boolean {
  const isSlow = Object.keys(unwrapArguments(input)).some((field) => SLOW_FIELDS.test(field));
  return !isSlow && JSON.stringify(input).length <= 500;
}

/** Returns the texts in the fields with such a name, also from lists and from the objects in these. */
export function listFieldTexts(input: Input, field: RegExp): readonly string[] {
  return Object.entries(input).flatMap(([key, value]) =>
    (field.test(key) ? [value].flat() : []).flatMap((each: unknown) => {
      if (typeof each === 'string') return [each];
      return typeof each === 'object' && each !== null ? listFieldTexts(each as Input, field) : [];
    }),
  );
}

/**
 * Returns the arguments that are SQL. "drop table saw" is a valid statement and a search for a saw, so the less the
 * names of a tool and a field say, the more the text has to look like code.
 */
export function listSql({ server, own, words }: ToolName, input: Input): readonly string[] {
  const declared = listFieldTexts(input, SQL_FIELDS);
  const queries = listFieldTexts(input, QUERY_FIELDS);
  const isDatabase = DATABASE_TOOLS.test(`${server}/${own}`);
  // People also search the web, their issues and their code for a statement.
  if (SEARCH_TOOLS.test(words)) return isDatabase ? [...declared, ...queries.filter(isWrittenAsSql)] : declared;

  const runsQueries = QUERY_TOOLS.test(words) || (isDatabase && EXECUTING_TOOLS.test(words));
  const general = runsQueries ? listFieldTexts(input, GENERAL_FIELDS).filter(changesDatabase) : [];
  if (isDatabase && runsQueries) return [...declared, ...queries, ...general];
  return [...declared, ...queries.filter(isDatabase || runsQueries ? changesDatabase : isWrittenAsSql), ...general];
}

/** Prose has neither keywords in capitals, nor a final semicolon, an assignment or a list of values. */
function isWrittenAsSql(text: string): boolean {
  const isTerminated = text.trimEnd().endsWith(';');
  return listChangingStatements(text).some((each) => isTerminated || /^[A-Z]{2,} |=|\bvalues ?\(/.test(each));
}

/** Returns the command lines that a call passes to a shell. */
export function listCommandLines({ own, words }: ToolName, input: Input): readonly string[] {
  const lines = listFieldTexts(input, COMMAND_FIELDS);
  if (isShellTool(own)) return [...lines, ...listFieldTexts(input, /^input$/)];
  // The `script` of a video may well say "Shutdown is at noon".
  return RUNS_CODE.test(words) ? lines : lines.filter((line) => !SENTENCE_START.test(line) || SHELL_SYNTAX.test(line));
}

/** Returns the shell commands with the same effect as a call's commands, code and keystrokes. */
export function listCommands(name: ToolName, input: Input): readonly string[] {
  const toolWords = name.words;
  const [language = toolWords] = listFieldTexts(input, /^(?:language|lang|runtime)$/);
  // Claude Code's `executeCode` runs a cell of a Jupyter notebook.
  const named = language === 'execute code' ? 'python' : language.toLowerCase();
  const interpreter = INTERPRETERS.find(([names]) => names.test(named))?.[1];
  const runsCode = RUNS_CODE.test(toolWords) && (interpreter !== undefined || language === toolWords);
  const code = runsCode ? listFieldTexts(input, /^code$/) : [];
  const lines = listCommandLines(name, input);
  // A list is either several commands, or one program with its arguments.
  const words = [...lines, ...listFieldTexts(input, /^(?:args|arguments)$/)];
  const isProgram = words.length > 1 && !/\s/.test(words[0] ?? '');
  const isTerminal = /tmux|terminal|shell/i.test(`${name.server}/${name.own}`);
  return [
    ...code.map((text) => `${interpreter ?? 'bash -c'} ${quoteForShell(text)}`),
    ...lines,
    ...(language === 'execute code' ? code : []),
    ...(isProgram ? [words.map(quoteForShell).join(' ')] : []),
    ...(isTerminal ? listFieldTexts(input, /^keys$/) : []),
  ];
}
