import { rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { Option, type Command } from 'commander';
import { createTwoFilesPatch, OMIT_HEADERS } from 'diff';
import { ADAPTERS } from '../../adapters/adapters.ts';
import { findRulesFile } from '../../rules/file.ts';
import { isTemporalConfigured, readConfig } from '../../config/config.ts';
import { CLIENT_IDS, joinClientNames, type AgentClient } from '../../contract/coding-clients.ts';
import { getHomeFolder } from '../../files/home.ts';
import { QUESTION_PLACES, type QuestionPlace } from '../../coding-judge/hook/ask-in.ts';
import { PERSONAL_HOOK } from '../../coding-judge/hook/folder.ts';
import { findProjectFolder } from '../../coding-judge/local-context.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { confirmChanges } from '../confirm.ts';
import { usageError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { requireOwnFolder } from '../setup/own-folder.ts';
import { listCoverageGaps } from './check/coverage.ts';
import { QUIET_FILE } from '../../hook/desktop-notice.ts';
import { findRunningHookServer, HOOK_FOLDER } from '../../hook/hook-server.ts';
import { installHookFiles } from '../../hook/launcher/install.ts';
import { judgePastCalls } from '../judge/past-calls.ts';
import { pastReportText } from '../judge/past-report.ts';
import { hasTeamHook, listInstalledClients, type SetupFolders } from './setup/client-settings.ts';
import { planDefaultRules } from './setup/default-rules.ts';
import { forgetGoneRules, planReturnOfRules } from './setup/gone-rules.ts';
import { hookProjects, listPersonalHookProjects, planMark } from './setup/hook-project.ts';
import { informHooks } from './setup/inform-hooks.ts';
import { applyChanges, type PlannedFile } from './setup/installation.ts';
import { planHook } from './setup/plan-hook.ts';
import { describeQuestionPlace, saveQuestionPlace } from './setup/question-place.ts';
import { reviewRules } from './setup/review-rules.ts';
import { saveTeam, verifyNamedTeam } from './setup/team.ts';
import { removePersonalHook, undoInstallation } from './setup/undo.ts';
import { findTeamServer } from '../../hook/team/server.ts';

interface InitOptions {
  readonly yes?: boolean;
  readonly agent?: AgentClient;
  readonly shadow?: boolean;
  readonly shared?: boolean;
  readonly start: boolean;
  readonly team: boolean;
  /** Absent keeps the earlier choice. */
  readonly notify?: boolean;
  /** Absent keeps the earlier choice. */
  readonly askIn?: QuestionPlace;
  readonly undo?: boolean;
  readonly forgetRules?: boolean;
}

const PAST_DAYS = 14;
const PAST_MS = PAST_DAYS * 24 * 3600 * 1000;
const CLIENT_NAMES = joinClientNames(CLIENT_IDS, 'or');

export function addInitCommand(program: Command): void {
  program
    .command('init')
    .description('apply rules to the coding agents in this repository')
    .option('--yes', 'write the hooks and the rules, and add a missing "extends: built-in", without asking')
    .addOption(
      new Option('--agent <client>', 'set up only this client, even if it is not installed (default: all installed)')
        .choices(CLIENT_IDS)
        .conflicts('undo'),
    )
    .option('--shadow', 'create the rules in shadow mode, which only records the calls of coding agents')
    .option('--shared', 'add the Claude Code hook to the settings that your team shares')
    .addOption(
      new Option(
        '--ask-in <place>',
        'choose where you approve calls from Claude Code (default: unchanged, initially terminal)',
      )
        .choices(QUESTION_PLACES)
        .conflicts('undo'),
    )
    .option('--no-start', 'do not start Mandate in the background when a call needs the inbox')
    .option('--no-team', 'disconnect from the team server, and delete the saved key')
    .option('--notify', 'show a desktop notification when a call waits for approval (default: unchanged, initially on)')
    .option('--no-notify', 'turn off desktop notifications')
    .addOption(
      new Option(
        '--forget-rules',
        'stop enforcing the deny and ask rules of a rules file that you deleted or emptied',
      ).conflicts('undo'),
    )
    .option('--undo', 'remove the hooks and restore the changed files')
    .addHelpText(
      'after',
      `\nCreates mandate.rules.yaml.\nAdds a hook to each installed client:\n${CLIENT_NAMES}.\nIf MANDATE_URL and MANDATE_AGENT_KEY are set, the hooks use that team server.\n\nExamples:\n  mandate init\n  mandate init --undo`,
    )
    .action(updateHooks);
}

async function updateHooks(options: InitOptions): Promise<void> {
  const project = findProjectFolder(process.cwd());
  const config = readConfig(process.env);
  const { dataFolder } = config;
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  const folders = {
    project,
    home: getHomeFolder(),
    dataFolder,
    isShared: options.shared === true || hasTeamHook(project),
  };
  if (options.forgetRules === true) return print(forgetGoneRules(project, dataFolder));
  if (options.undo === true) {
    undoInstallation(folders);
    if (findRunningHookServer(hookFolder) !== undefined)
      print('Mandate is still running in the background. Stop Mandate with: mandate dev --stop');
    return;
  }
  requireOwnFolder(config, 'mandate init');
  const clients = options.agent === undefined ? listInstalledClients(folders.home) : [options.agent];
  const gaps = listCoverageGaps(folders.home, clients).map(({ detail, todo }) => `${detail}; ${todo}.`);
  if (clients.length === 0) {
    for (const gap of gaps) printToStderr(gap);
    throw usageError(`No coding agent was found. First install and start ${CLIENT_NAMES}.`, {
      hint: 'After the first start of the coding agent, run: mandate init. To write its hook now, name it: mandate init --agent claude',
    });
  }
  const earlierTeam = findTeamServer(hookFolder);
  const team = options.team ? ((await verifyNamedTeam(config)) ?? earlierTeam) : undefined;
  const plans = new Map(clients.map((client) => [client, planHook(client, folders)]));
  const changes = [...plans.values()].flatMap((plan) => plan.changes);
  const hooksClaude = plans.get('claude')?.hasUserHook === true;
  const replaced = hooksClaude ? listPersonalHookProjects(project) : [];
  const hooked = hooksClaude ? [...new Set([project, ...replaced])] : [];
  changes.push(...hooked.flatMap(planMark));
  const returning = planReturnOfRules(project, dataFolder);
  if (returning !== undefined) changes.push(returning);
  else if (findRulesFile(project) === undefined) changes.push(...planDefaultRules(project, options.shadow === true));
  printChanges(project, changes);
  for (const each of replaced) print(`  ${nameFile(project, join(each, PERSONAL_HOOK)).padEnd(34)} will lose its hook`);
  const hasChanges = changes.length > 0 || replaced.length > 0;
  if (hasChanges && options.yes !== true && !(await confirmChanges('Write these files?'))) return;
  // With a configured Temporal server, people start the page with "mandate serve".
  const mayStart = options.start && !isTemporalConfigured(process.env);
  // The hooks of a team's laptop start nothing, but MCP servers that were wrapped before it joined do.
  const startsServer = mayStart && team === undefined;
  for (const note of installHookFiles(dataFolder, mayStart)) print(note);
  if (team !== earlierTeam) saveTeam(dataFolder, team);
  applyChanges(dataFolder, project, changes);
  hookProjects(dataFolder, hooked);
  for (const each of replaced) removePersonalHook({ ...folders, project: each });
  if (options.notify === false) writeFileSync(join(hookFolder, QUIET_FILE), '');
  if (options.notify === true) rmSync(join(hookFolder, QUIET_FILE), { force: true });
  if (options.notify !== undefined) print(`Desktop notifications are ${options.notify ? 'on' : 'off'}.`);
  if (team !== undefined) print(`The hooks of this user ask through ${team.url}. The key is stored in ${hookFolder}.`);
  else if (earlierTeam !== undefined) print(`The hooks no longer ask through ${earlierTeam.url}.`);
  if (hooksClaude || options.askIn !== undefined) saveQuestionPlace(hookFolder, options.askIn);
  await informHooks(config);
  if (!hasChanges) print('Nothing to change: the hooks and the rules file are in place.');
  const { rules } = await reviewRules(project, config, options.yes === true);
  print(describeQuestionPlace(hookFolder, project, rules, hooksClaude));
  const changed = clients.filter((client) => plans.get(client)?.changes.length);
  if (hasChanges) printNextSteps(folders, rules, startsServer, changed);
  for (const gap of gaps) print(gap);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function nameFile(project: string, file: string): string {
  const path = relative(project, file);
  return escapeControls(path.startsWith('..') ? file : path);
}

function printChanges(project: string, changes: readonly PlannedFile[]): void {
  for (const { file, before, after } of changes) {
    const name = nameFile(project, file);
    print(`  ${name.padEnd(34)} will be ${before === undefined ? 'created' : 'changed'}`);
    if (before !== undefined)
      print(createTwoFilesPatch(name, name, before, after, '', '', { context: 2, headerOptions: OMIT_HEADERS }));
  }
}

function printNextSteps(
  folders: SetupFolders,
  rules: RuleSet,
  startsServer: boolean,
  changed: readonly AgentClient[],
): void {
  const { project, home } = folders;
  const sinceMs = Date.now() - PAST_MS;
  const report = judgePastCalls({ project, isOnlyProject: true, home, env: process.env, sinceMs }, rules);
  const view = { days: PAST_DAYS, isFull: false, project, command: `mandate judge --past ${PAST_DAYS}d --project .` };
  if (report.calls > 0) print(`\n${pastReportText(report, view)}\n`);
  print('The rules apply from the next start of a coding agent. Check the hooks with: mandate doctor');
  print('Remove the hooks with: mandate init --undo');
  if (startsServer)
    print(
      'Mandate starts in the background when a question first needs the inbox, and installs Temporal if necessary. To do that now and see the page, run: mandate open',
    );
  for (const advice of changed.flatMap((client) => ADAPTERS[client].hook.advise?.(folders) ?? [])) print(advice);
}
