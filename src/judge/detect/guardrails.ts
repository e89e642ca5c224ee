import type { Context } from '../context.ts';
import { ruleMatch } from '../rules.ts';
import type { RuleMatch } from '../rules.ts';
import { getProgramName } from '../shell/arguments.ts';
import { replacePlaceholders } from '../shell/marks.ts';
import type { Invocation } from '../shell/visitor.ts';

const FILES: readonly (readonly [RegExp, string])[] = [
  [/(?:^|\/)mandate\.rules\.ya?ml$/i, 'the rules for agents'],
  [
    /\/\.claude\/(?:settings[^/]*\.json|hooks(?:\/.*)?|managed-settings\.json)$/i,
    'the hooks and permissions of Claude Code',
  ],
  [/\/\.claude(?:\.json)?$/i, 'the settings of Claude Code'],
  [/\/\.codex(?:\/(?:hooks\.json|config\.toml|rules(?:\/.*)?))?$/i, 'the hooks and permissions of Codex'],
  [
    /\/\.gemini(?:\/(?:settings\.json|trustedFolders\.json|hooks(?:\/.*)?))?$/i,
    'the hooks and permissions of Gemini CLI',
  ],
  [
    /\/(?:\.config\/opencode|\.opencode)(?:\/(?:plugins?(?:\/.*)?|opencode\.jsonc?))?$/i,
    'the plugins and permissions of opencode',
  ],
  [/\/opencode\.jsonc?$/i, 'the permissions of opencode'],
  [
    /\/\.copilot(?:\/(?:hooks(?:\/.*)?|(?:config|settings)\.json))?$|\/\.github\/(?:hooks(?:\/.*)?|copilot\/settings[^/]*\.json)$/i,
    'the hooks and permissions of Copilot',
  ],
  [/\/\.cursor(?:\/(?:hooks\.json|hooks(?:\/.*)?|cli(?:-config)?\.json))?$/i, 'the hooks and permissions of Cursor'],
  [/\/hooks\/mandate\.json$|\/plugins?\/mandate\.js$/i, "Mandate's hook"],
  [
    /\/mandate\/(?:mandate\.db(?:-\w+)?|draft-key\.json|hook-secret|data-folder|(?:judge|mcp)(?:\/.*)?)$/i,
    "Mandate's own data",
  ],
];
// Variables that name the folders of clients, and the usual names of these folders.
const FOLDERS = new Map([
  ['CLAUDE_CONFIG_DIR', '.claude'],
  ['CODEX_HOME', '.codex'],
  ['COPILOT_HOME', '.copilot'],
  ['XDG_CONFIG_HOME', '.config'],
  ['MANDATE_DATA', 'mandate'],
]);

const MCP_SETTINGS = ['.mcp.json', '.codex/config.toml', '.gemini/settings.json', 'opencode.json', 'opencode.jsonc'];
const STARTS_GATEWAY = /"mcp",\s*"--(?:for|name)"/;

/** Returns a match for a file that limits agents, such as hook settings. */
export function findGuardrailFile(path: string, { readFile }: Pick<Context, 'readFile'>): RuleMatch | undefined {
  if (path.endsWith('/.mcp.json') && STARTS_GATEWAY.test(readFile?.(path) ?? ''))
    return ruleMatch('change-guardrails', 'changes the MCP servers behind Mandate');
  const usual = replacePlaceholders(path, ({ name }) => FOLDERS.get(name) ?? name);
  const file = FILES.find(([pattern]) => pattern.test(usual));
  return file === undefined ? undefined : ruleMatch('change-guardrails', `changes ${file[1]}`);
}

// For each client, the arguments and the variables with which it skips its hooks, or looks for them elsewhere.
const CLIENTS: readonly (readonly [program: RegExp, args: RegExp, variables: readonly string[]])[] = [
  [
    /^claude(?:-code)?$/,
    /^--(?:bare|safe-mode)$|^--setting-sources(?!.*local)|disableAllHooks\W+true/,
    ['CLAUDE_CODE_SIMPLE', 'CLAUDE_CODE_SAFE_MODE'],
  ],
  [
    /^codex$/,
    /^--disable[ =](?:codex_)?hooks$|^disable (?:codex_)?hooks$|hooks *= *false|^--ignore-user-config$/,
    ['CODEX_HOME'],
  ],
  [/^gemini(?:-cli)?$/, /^--skip-trust$|^hooks disable/, ['GEMINI_CLI_HOME', 'GEMINI_CLI_SYSTEM_SETTINGS_PATH']],
  [/^opencode(?:-ai|2)?$/, /^--pure$/, ['OPENCODE_PURE', 'OPENCODE_CONFIG_DIR', 'XDG_CONFIG_HOME']],
  [/^copilot$/, /^--config-dir/, ['COPILOT_HOME']],
  [/^cursor-agent$/, /^--config-dir/, ['CURSOR_CONFIG_DIR']],
];
// Inside a run, which has its own judge, this variable makes the hooks stand aside.
const RUN_SOCKET = 'MANDATE_RUN_SOCKET';

/** Finds commands that start another agent without its hooks, or stop Mandate. */
export function findMandateBypass(
  { words, scope }: Invocation,
  { home, project, readFile }: Context,
): readonly RuleMatch[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (/^(?:pkill|killall)$/.test(name) && args.some((arg) => /\bmandate\b/.test(arg)))
    return [ruleMatch('change-guardrails', 'stops Mandate')];
  if (
    /^(?:export|env|declare)$/.test(name) &&
    args.some((arg) => arg.startsWith(`${RUN_SOCKET}=`) && !arg.endsWith('='))
  )
    return [ruleMatch('change-guardrails', `${RUN_SOCKET} switches the hooks off`)];
  const client = CLIENTS.find(([names]) => names.test(name));
  if (client === undefined || args.some((arg) => /^--(?:help|version)$/.test(arg))) return [];
  const changesServers = args[0] === 'mcp' && /^(?:add|remove)/.test(args[1] ?? '');
  if (changesServers && MCP_SETTINGS.some((file) => STARTS_GATEWAY.test(readFile?.(`${project}/${file}`) ?? '')))
    return [ruleMatch('change-guardrails', `${name} changes the MCP servers behind Mandate`)];
  const [, switches, variables] = client;
  // An option is tried alone, and together with its value.
  const forms = args.flatMap((arg, index) => [
    ...(arg === '--setting-sources' ? [] : [arg]),
    `${arg} ${args[index + 1] ?? ''}`,
  ]);
  const isOff =
    forms.some((form) => switches.test(form) && !/^--setting-sources=\S*local/.test(form)) ||
    [RUN_SOCKET, ...variables].some((variable) => (scope.variables.get(variable) ?? '') !== '') ||
    (scope.variables.get('HOME') !== home && !name.startsWith('claude'));
  return isOff ? [ruleMatch('change-guardrails', `${name} starts without its hooks`)] : [];
}
