import { CODING_CLIENTS } from '../../../contract/coding-clients.ts';
import { MCP_SETTINGS } from '../../../contract/mcp-settings.ts';
import type { Context } from '../../../judge/context.ts';
import { containsMandateHook, LOCAL_SERVERS_MARK } from '../../../files/hook/folder.ts';
import { listUsualPaths } from '../hook/moves.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { getProgramName } from '../../../judge/shell/arguments.ts';
import type { Invocation } from '../shell/visitor.ts';
import { describeConfiguredFile } from './configuration.ts';

const CLIENTS = Object.values(CODING_CLIENTS);

const FILES: readonly (readonly [RegExp, string])[] = [
  [/(?:^|\/)mandate\.rules\.ya?ml$/i, 'the rules for agents'],
  [/(?:^|\/)mandate\.mcp\.json$/i, 'the pinned tools of MCP servers'],
  ...CLIENTS.flatMap(({ guards }) => guards.files),
  [/\/hooks\/mandate\.json$|\/plugins?\/mandate\.js$/i, "Mandate's hook"],
  [/\/\.claude\/mandate(?:\/.*)?$/i, "the mark that applies Mandate's hook to this project"],
  [/\/\.git\/mandate-wrapped$/i, 'the MCP servers behind Mandate'],
  [
    /\/(?:mandate|\.mandate-data)\/(?:mandate\.db(?:-\w+)?|draft-key\.json|hook-secret|proofs-required|data-folder|(?:judge|mcp|trusted-projects)(?:\/.*)?)$/i,
    "Mandate's own data",
  ],
];

export const STARTS_GATEWAY = /"mcp",\s*"--(?:for|name)"/;

/** Returns a match for a file that limits agents, such as hook settings. */
export function findGuardrailFile(path: string, context: Context): RuleMatch | undefined {
  const holds = (name: string, isGuarded: (text: string) => boolean): boolean =>
    path.endsWith(`/${name}`) && isGuarded(context.readFile?.(path) ?? '');
  const paths = listUsualPaths(path, context);
  const [, byName] = FILES.find(([pattern]) => paths.some((each) => pattern.test(each))) ?? [];
  const what = byName ?? describeConfiguredFile(path, context);
  if (what !== undefined) return ruleMatch('change-guardrails', `changes ${what}`);
  const isReplaced = path.endsWith('/.mcp.json') && hasLocalServers(path.slice(0, -'/.mcp.json'.length), context);
  if (isReplaced || MCP_SETTINGS.some((name) => holds(name, (text) => STARTS_GATEWAY.test(text))))
    return ruleMatch('change-guardrails', 'changes the MCP servers behind Mandate');
  // People may set the variable for a client's folder only where they start that client.
  return CLIENTS.some(({ hookFile }) => holds(hookFile, containsMandateHook))
    ? ruleMatch('change-guardrails', "changes Mandate's hook")
    : undefined;
}

function hasLocalServers(folder: string, { exists, findRepository }: Context): boolean {
  return exists?.(`${findRepository?.(folder)?.main ?? folder}/${LOCAL_SERVERS_MARK}`) === true;
}

// Inside a run, which has its own judge, this variable makes the hooks stand aside.
const RUN_SOCKET = 'MANDATE_RUN_SOCKET';

/** Finds commands that start another agent without its hooks, or stop Mandate. */
export function findMandateBypass({ words, scope }: Invocation, context: Context): readonly RuleMatch[] {
  const { home, project, readFile } = context;
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (/^(?:pkill|killall)$/.test(name) && args.some((arg) => /\bmandate\b/.test(arg)))
    return [ruleMatch('change-guardrails', 'stops Mandate')];
  if (
    /^(?:export|env|declare)$/.test(name) &&
    args.some((arg) => arg.startsWith(`${RUN_SOCKET}=`) && !arg.endsWith('='))
  )
    return [ruleMatch('change-guardrails', `${RUN_SOCKET} switches the hooks off`)];
  const client = CLIENTS.find(({ guards }) => guards.programs.test(name));
  if (client === undefined || args.some((arg) => /^--(?:help|version)$/.test(arg))) return [];
  const changesServers = args[0] === 'mcp' && /^(?:add|remove)/.test(args[1] ?? '');
  const isWrapped = (file: string): boolean => STARTS_GATEWAY.test(readFile?.(`${project}/${file}`) ?? '');
  if (changesServers && (hasLocalServers(project, context) || MCP_SETTINGS.some(isWrapped)))
    return [ruleMatch('change-guardrails', `${name} changes the MCP servers behind Mandate`)];
  const { guards, folder } = client;
  // An option is tried alone, and together with its value.
  const forms = args.flatMap((arg, index) => [arg, `${arg} ${args[index + 1] ?? ''}`]);
  const isSet = (variable: string): boolean => (scope.variables.get(variable) ?? '') !== '';
  const isMoved = Object.keys(folder.variables).some(isSet) || scope.variables.get('HOME') !== home;
  const isOff =
    forms.some((form) => guards.args.test(form)) || [RUN_SOCKET, ...(guards.variables ?? [])].some(isSet) || isMoved;
  return isOff ? [ruleMatch('change-guardrails', `${name} starts without its hooks`)] : [];
}
