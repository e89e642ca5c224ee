import { findPermissionKind, splitPermission, toPlainPattern, unwrapPermission } from './permission.ts';
import type { RuleLine } from './rule-line.ts';

type Cause = readonly [sign: RegExp, causeAndFix: string];

const IN_ANY_PATTERN: readonly Cause[] = [
  [/^$/, 'it is empty; name a command, a tool or a file'],
  [/\p{Cf}/u, 'it contains an invisible character; type it again'],
  [/\S\s+- +[^\s-]|^[-•]\s/, 'it contains a list marker (-); give each item its own line, with the same indentation'],
  [/^[`‘’“”„«]|[`“”»]$/, 'it has backticks or curly quotes; remove them'],
  [/(?<!\$)\{[^{}"':]*,[^{}"':]*\}/, 'braces are not expanded; separate alternatives with |'],
  [/^!/, '! does not negate a pattern; write exceptions in "except"'],
  [/^\^|\\[sdwb][+*]|[\w*)]\$$|\(\S+\|\S+\)/, 'it is a regular expression; use * for any text and | for alternatives'],
  [/^\w+\([^)]*$/, 'a closing bracket is missing; put quotes around a pattern that contains a comma'],
];

const SEVERAL_COMMANDS = 'each command in a call is judged separately; write one rule for each command';

const PIPE_TO_SHELL =
  'each command in a pipe is judged separately; for a download that a shell runs, write "rule: run-remote-script"';

const SQL = 'SQL is not a command; name the program that runs it, as in "psql *DROP TABLE*", or the rule drop-data';

const FILE = 'it is read as a command; for a file, write "read:" or "write:" before it, and for a tool "tool:"';

const IN_COMMANDS: readonly Cause[] = [
  [/(?:^|\s)[‐-―−]|[\w-][‐‑]\w/, 'it contains a typographic dash; type - or -- instead'],
  [/(?:^|[\s=])[‘’“”„]/, 'it contains typographic quotes; type " instead'],
  [/^[$%#]\s/, 'it begins with a shell prompt; remove it'],
  [
    /^[A-Za-z_]\w*=/,
    'variables are judged separately from their command; name only the command, or "export NAME=value"',
  ],
  [/(?:\s\|\s*|\|\s+)(?:sudo )?(?:ba|z)?sh\b/, PIPE_TO_SHELL],
  [/\s\||\|\s|&&|&(?:\s|$)|[^\s\\][,;](?:\s|$)/, SEVERAL_COMMANDS],
  [/(?:^|\s)<[\w -]+>|\s(?:…|\.{3})$|\w…/, 'it contains a placeholder; write * for any text'],
  [
    /\S\s+\d?>|\s<(?:\s|$)/,
    'a redirection is judged separately from its command; name the file with "write" or "read"',
  ],
  [/\$\(|`/, 'a nested command is judged separately; write one rule for each command'],
  [/^(?:drop|truncate|alter) (?:table|database|schema)\b|^delete from\b/i, SQL],
  [/^(?:(?:\*\*|\.|~)\/)?(?:\.env\b[^\s/]*|[^\s>]*\.(?:pem|lock|json|ya?ml|toml|tfstate))$|^[^\s>]+\/$/, FILE],
];

const IN_FILES: readonly Cause[] = [
  [/\\/, 'it contains a backslash; separate folders with /, also on Windows'],
  [/(?:^|[|,]\s*)[.*][^\s|,/]+\s+[.*]/, 'a space does not separate files; separate them with |'],
];

const IN_ALLOWED_COMMANDS: readonly Cause[] = [
  [/\s-\S*\*/, 'an option in allow or except cannot have a wildcard; write the option in full'],
  [
    // The names of scripts have colons, as in `npm run test:*`. Those of subcommands do not.
    /^(?:(?:git|gh|npm|docker|kubectl|terraform|cargo|go|pip3?) )?[^\s/]+:\*$/,
    'only deny and ask read ":*" as any arguments; write " **" instead',
  ],
];

/** Returns why a pattern does not match what it seems to name, and how to correct it. */
export function explainDeadLine({
  verdict,
  kind,
  text,
}: Pick<RuleLine, 'verdict' | 'kind' | 'text'>): string | undefined {
  if (kind === 'rule') return undefined;
  const cause = explainPermission(text, verdict === 'allow') ?? findCause(text, kind, verdict === 'allow');
  const quoted = `"${text.replaceAll(/\s+/g, ' ')}"`;
  if (cause !== undefined) return `${quoted} never matches, because ${cause}`;
  return kind === 'run' && /^[^\s>(]+\/\*+$/.test(text)
    ? `${quoted} matches every command, because the folder of a program is ignored; name the programs, or write "tool:", "read:" or "write:" before it`
    : undefined;
}

function explainPermission(text: string, allows: boolean): string | undefined {
  const { tool, pattern = '' } = splitPermission(text) ?? {};
  if (tool === undefined) return undefined;
  const kind = findPermissionKind(text);
  if (kind === undefined)
    return `only commands and files can go in parentheses; write "tool: ${tool}", and test its arguments with "when"`;
  if (allows) return `only deny and ask accept the form ${tool}(…); write "${kind}: ${toPlainPattern(text)}"`;
  // In Claude Code's settings, this sign is a pipe.
  if (kind !== 'run' || !pattern.includes('|')) return undefined;
  return /sh\W*$/.test(pattern) ? PIPE_TO_SHELL : SEVERAL_COMMANDS;
}

function findCause(text: string, kind: RuleLine['kind'], allows: boolean): string | undefined {
  const pattern = unwrapPermission(text);
  const sort = findPermissionKind(text) ?? kind;
  const isCommand = sort === 'run';
  const causes = [
    ...IN_ANY_PATTERN,
    ...(isCommand ? IN_COMMANDS : []),
    ...(sort === 'read' || sort === 'write' ? IN_FILES : []),
    ...(isCommand && allows ? IN_ALLOWED_COMMANDS : []),
  ];
  // Within quotes, the signs of the shell are plain text.
  const unquoted = isCommand ? pattern.replaceAll(/(?<=[\s=])(?:"[^"\p{Cf}]*"|'[^'\p{Cf}]*')/gu, 'text') : pattern;
  return causes.find(([sign]) => sign.test(unquoted))?.[1];
}
