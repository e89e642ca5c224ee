import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { ADAPTERS } from '../../integrations/adapters/adapters.ts';
import { findRulesFile } from '../../rules/file.ts';
import { loadHookRules } from '../../integrations/project-rules/hook-rules.ts';
import { getHomeFolder } from '../../files/home.ts';
import { CHECK_ANSWER, CHECK_COMMAND } from '../../integrations/coding-judge/hook/check.ts';
import { nameFallback, type HookRules } from '../../integrations/coding-judge/hook/faults.ts';
import type { AgentClient } from '../../integrations/coding-judge/hook/message.ts';
import { findProjectFolder } from '../../integrations/coding-judge/local-context.ts';
import { displayNameOfCodingAgent } from '../../policy/approval/agent-call-request.ts';
import {
  failureWithFix,
  passedCheck,
  unusedFeature,
  warningWithFix,
  type Diagnosis,
  type CheckOutcome,
} from '../setup/diagnosis.ts';
import { listGone } from './check/gone.ts';
import { listCoverageGaps } from './check/coverage.ts';
import { listClientHooks, type ClientHook } from './check/hook-state.ts';
import { makeRealCall, readClientVersion } from './check/real-call.ts';
import { HOOK_FOLDER } from '../../integrations/hook/hook-server.ts';
import { diagnoseLauncher } from './check/diagnose-launcher.ts';
import {
  findClientProgram,
  hasTeamHook,
  listHookFiles,
  type HookFile,
  type SetupFolders,
} from './setup/client-settings.ts';
import { diagnoseTeam } from './setup/team.ts';
import { listUnknownTools } from '../../integrations/hook/unknown-tools.ts';

const HOOK_TIMEOUT_MS = 30_000;
const REPAIR = 'run: mandate init';
const REFUSES_ALL = 'denied a harmless call';

/** Checks the rules file of this project, and the hook of each installed coding agent. */
export async function checkProject(dataFolder: string): Promise<readonly Diagnosis[]> {
  const project = findProjectFolder(process.cwd());
  const rulesFile = findRulesFile(process.cwd());
  const loaded = loadHookRules(process.cwd(), dataFolder);
  const hasRules = rulesFile !== undefined && rulesFile !== loaded.goneFile;
  const rules = hasRules ? [{ check: 'rules file', ...checkRulesFile(rulesFile, loaded) }] : [];
  const folders = { project, home: getHomeFolder(), dataFolder };
  const inFile = rulesFile === undefined ? undefined : loaded.rules;
  const used = listClientHooks(folders, inFile).filter(({ isUnused }) => !isUnused);
  const gaps =
    used.length === 0
      ? []
      : listCoverageGaps(
          folders.home,
          used.map(({ client }) => client),
        );
  const checks = used.map(async (hook) => [
    { check: `hook ${hook.client}`, ...(await checkClient(hook, { ...folders, project: hook.project })) },
    ...checkTools(hook.client, dataFolder),
  ]);
  const hooks = (await Promise.all(checks)).flat();
  const none = unusedFeature('no hooks for coding agents found; add hooks with: mandate init');
  return [
    ...rules,
    ...listGone(process.cwd(), dataFolder).map(({ check, detail, todo }) => ({
      check,
      ...warningWithFix(detail, todo),
    })),
    ...diagnoseLauncher(dataFolder),
    ...(await diagnoseTeam(dataFolder)),
    ...(hooks.length > 0 ? hooks : [{ check: 'coding agents', ...none }]),
    ...gaps.map(({ name, detail, todo }) => ({ check: `client ${name}`, ...warningWithFix(detail, todo) })),
  ];
}

function checkRulesFile(file: string, { faults, isKept, isUnversioned }: HookRules): CheckOutcome {
  if (faults !== undefined)
    return failureWithFix(
      `invalid, so ${nameFallback({ isKept, isUnversioned })} in hooks: ${faults.replaceAll('\n', '; ')}`,
      `edit ${file}`,
    );
  return passedCheck(file);
}

function checkTools(client: AgentClient, dataFolder: string): readonly Diagnosis[] {
  const tools = listUnknownTools(join(dataFolder, HOOK_FOLDER), client);
  if (tools.length === 0) return [];
  const detail = `${displayNameOfCodingAgent(client)} called tools that the built-in rules don't cover: ${tools.join(', ')}`;
  const todo = 'if one changes files or systems, add "- tool: NAME" to ask or deny in the rules file';
  return [{ check: `tools ${client}`, ...warningWithFix(detail, todo) }];
}

async function checkClient(
  { client, fault }: ClientHook,
  given: Omit<SetupFolders, 'isShared'>,
): Promise<CheckOutcome> {
  // Runs only a command that `init` would write, because the settings can come from other people.
  if (fault?.kind === 'outdated') return warningWithFix(fault.detail, fault.todo);
  if (fault?.kind === 'orphaned') return failureWithFix(fault.detail, fault.todo);
  if (fault !== undefined)
    return failureWithFix(`${fault.detail}, so ${displayNameOfCodingAgent(client)} isn't governed`, fault.todo);
  const folders = { ...given, isShared: hasTeamHook(given.project) };
  const [hook] = listHookFiles(client, folders);
  const problem = tryCommand(hook.command, folders);
  if (problem === undefined) return proveHook(client, hook, folders);
  const todo = problem === REFUSES_ALL ? `if "mandate status" shows no stop or pause, ${REPAIR}` : REPAIR;
  return failureWithFix(`the hook in ${hook.file} ${problem}`, todo);
}

/** Sends messages to the command of a hook. Returns what is wrong with its answers. */
function tryCommand(command: string, { project, dataFolder }: SetupFolders): string | undefined {
  const send = (shellCommand: string): string | undefined => {
    const { status, stdout } = spawnSync(command, {
      // Only the hooks in a repository need a POSIX shell on Windows.
      shell: command.startsWith('node ') || 'sh',
      cwd: project,
      // The settings of Mandate are no longer in this process's environment.
      env: { ...process.env, MANDATE_DATA: dataFolder },
      // Without a session, the call is not listed in `mandate runs --sessions`.
      input: JSON.stringify({ cwd: project, tool_name: 'Bash', tool_input: { command: shellCommand } }),
      encoding: 'utf8',
      timeout: HOOK_TIMEOUT_MS,
    });
    return status === 0 ? stdout : undefined;
  };
  const allowed = send('true');
  if (allowed === undefined) return 'failed or timed out';
  if (allowed.includes('"deny"')) return REFUSES_ALL;
  return send(CHECK_COMMAND)?.includes(CHECK_ANSWER) === true ? undefined : 'allowed a test call that it should deny';
}

/** Finds out whether the client runs a hook that works by itself. */
async function proveHook(client: AgentClient, hook: HookFile, folders: SetupFolders): Promise<CheckOutcome> {
  const name = displayNameOfCodingAgent(client);
  const unproven = (why: string): string =>
    `the hook in ${hook.file} works, but Mandate couldn't check whether ${name} runs it: ${why}`;
  const { check } = ADAPTERS[client];
  if (check === undefined) return passedCheck(unproven(`${name} needs an account to make a call`));
  const program = findClientProgram(client);
  if (program === undefined) return passedCheck(unproven(`"${client}" is not on the PATH`));
  const isTrusted = await check.readTrust?.(folders.project, hook.command, process.env);
  if (isTrusted === false)
    return warningWithFix(
      `${name} does not trust the hook, and skips it`,
      `start ${client} and trust the hook when prompted`,
    );
  const version = await readClientVersion(program);
  const checked = version === undefined ? undefined : { ...check, client, program, version };
  const isHooked = checked && (await makeRealCall(checked, folders.dataFolder));
  if (isHooked === true) return passedCheck(`${name} ${version} sent a real call to the hook in ${hook.file}`);
  if (isHooked === false) {
    return failureWithFix(
      `${name} ${version} made a real call without the hook in ${hook.file}, so it isn't governed`,
      `check that its settings and environment variables allow hooks, or update ${name} and Mandate`,
    );
  }
  const detail = unproven(
    version === undefined ? `"${client} --version" failed` : `${name} ${version} didn't make the test call`,
  );
  return isTrusted === true
    ? passedCheck(`${name} trusts the hook; ${detail}`)
    : warningWithFix(detail, `ask ${name} to run "${CHECK_COMMAND}", which the hook should deny`);
}
