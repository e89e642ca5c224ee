import { rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { Option, type Command } from 'commander';
import { createTwoFilesPatch, OMIT_HEADERS } from 'diff';
import { ADAPTERS } from '../../integrations/adapters/adapters.ts';
import { findRulesFile } from '../../rules/file.ts';
import { isTemporalConfigured, readConfig, type Config } from '../../config/config.ts';
import { CLIENT_IDS, joinClientNames, type AgentClient } from '../../contract/coding-clients.ts';
import { getHomeFolder } from '../../files/home.ts';
import { QUESTION_PLACES, type QuestionPlace } from '../../files/hook/ask-in.ts';
import { PERSONAL_HOOK } from '../../files/hook/folder.ts';
import { findProjectFolder } from '../../integrations/coding-judge/local-context.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { confirmChanges } from '../confirm.ts';
import { EXIT, usageError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { requireOwnFolder } from '../setup/own-folder.ts';
import { listCoverageGaps } from './check/coverage.ts';
import { QUIET_FILE } from '../../integrations/hook/desktop-notice.ts';
import { findRunningHookServer, HOOK_FOLDER } from '../../integrations/hook/hook-server.ts';
import { installHookFiles } from '../../integrations/hook/launcher/install.ts';
import { judgePastCalls } from '../judge/past-calls.ts';
import { pastReportText } from '../judge/past-report.ts';
import { hasTeamHook, listInstalledClients, type SetupFolders } from './setup/client-settings.ts';
import { planDefaultRules } from './setup/default-rules.ts';
import { forgetGoneRules, planReturnOfRules } from './setup/gone-rules.ts';
import { hookProjects, listPersonalHookProjects, planMark } from './setup/hook-project.ts';
import { informHooks } from './setup/inform-hooks.ts';
import { applyChanges, type PlannedFile } from './setup/installation.ts';
import { planHook, type HookPlan } from './setup/plan-hook.ts';
import { describeQuestionPlace, saveQuestionPlace } from './setup/question-place.ts';
import { reviewRules } from './setup/review-rules.ts';
import { saveTeam, verifyNamedTeam } from './setup/team.ts';
import { removePersonalHook, undoInstallation } from './setup/undo.ts';
import { findTeamServer } from '../../integrations/hook/team/server.ts';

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

interface Setup {
  readonly folders: SetupFolders;
  readonly plans: ReadonlyMap<AgentClient, HookPlan>;
  /** Warnings about the clients that hooks don't fully cover. */
  readonly gaps: readonly string[];
  /** Collects the errors, which are printed last. */
  readonly errors: string[];
}

const PAST_DAYS = 14;
const PAST_MS = PAST_DAYS * 24 * 3600 * 1000;
const ON_DEMAND: readonly string[] = [
  'Mandate starts in the background the first time a call needs the inbox, and installs Temporal if necessary.',
  'To start it now and open the web UI, run: mandate open',
];
const CLIENT_NAMES = joinClientNames(CLIENT_IDS, 'or');

export function addInitCommand(program: Command): void {
  program
    .command('init')
    .description('apply rules to the coding agents in this repository')
    .option('--yes', 'write the hooks and the rules without asking')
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
      print('Mandate is still running in the background. Stop it with: mandate dev --stop');
    return;
  }
  requireOwnFolder(config, 'mandate init');
  const clients = options.agent === undefined ? listInstalledClients(folders.home) : [options.agent];
  const gaps = listCoverageGaps(folders.home, clients).map(({ detail, todo }) => `${detail}; ${todo}.`);
  if (clients.length === 0) {
    for (const gap of gaps) printToStderr(gap);
    throw usageError(`No coding agent was found. Mandate supports ${joinClientNames(CLIENT_IDS, 'and')}.`, {
      hint: 'Install one, start it once, and run "mandate init" again. To add its hook in advance, run for example: mandate init --agent claude',
    });
  }
  const plans = new Map(clients.map((client) => [client, planHook(client, folders)]));
  const errors = [...plans.values()].flatMap((plan) => plan.errors);
  try {
    await install({ folders, plans, gaps, errors }, options, config);
  } finally {
    if (errors.length > 0) {
      printToStderr(`\n${errors.map(escapeControls).join('\n')}`);
      process.exitCode = EXIT.failed;
    }
  }
}

async function install({ folders, plans, gaps, errors }: Setup, options: InitOptions, config: Config): Promise<void> {
  const { project, dataFolder } = folders;
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  const earlierTeam = findTeamServer(hookFolder);
  const team = options.team ? ((await verifyNamedTeam(config)) ?? earlierTeam) : undefined;
  const changes = [...plans.values()].flatMap((plan) => plan.changes);
  const hooksClaude = plans.get('claude')?.hasUserHook === true;
  const replaced = hooksClaude ? listPersonalHookProjects(project) : [];
  const hooked = hooksClaude ? [...new Set([project, ...replaced])] : [];
  changes.push(...hooked.flatMap(planMark));
  const returning = planReturnOfRules(project, dataFolder);
  if (returning !== undefined) changes.push(returning);
  else if (findRulesFile(project) === undefined) changes.push(...planDefaultRules(project, options.shadow === true));
  printChanges(project, changes);
  for (const each of replaced)
    print(
      `  ${nameFile(project, join(each, PERSONAL_HOOK)).padEnd(34)} will have its hook moved to your user settings`,
    );
  const hasChanges = changes.length > 0 || replaced.length > 0;
  if (hasChanges && options.yes !== true && !(await confirmChanges('Write these files?'))) return;
  // With a configured Temporal server, people start the page with "mandate serve".
  const mayStart = options.start && !isTemporalConfigured(process.env);
  // The hooks of a team's laptop start nothing, but MCP servers that were wrapped before it joined do.
  const startsServer = mayStart && team === undefined;
  const notes = installHookFiles(dataFolder, mayStart);
  if (team !== earlierTeam) saveTeam(dataFolder, team);
  applyChanges(dataFolder, project, changes);
  hookProjects(dataFolder, hooked);
  for (const each of replaced) errors.push(...removePersonalHook({ ...folders, project: each }));
  if (options.notify === false) writeFileSync(join(hookFolder, QUIET_FILE), '');
  if (options.notify === true) rmSync(join(hookFolder, QUIET_FILE), { force: true });
  if (options.notify !== undefined) print(`Desktop notifications are ${options.notify ? 'on' : 'off'}.`);
  if (team !== undefined) print(`Your hooks are connected to ${team.url}. The key is stored in ${hookFolder}.`);
  else if (earlierTeam !== undefined) print(`Your hooks are no longer connected to ${earlierTeam.url}.`);
  if (hooksClaude || options.askIn !== undefined) saveQuestionPlace(hookFolder, options.askIn);
  await informHooks(config);
  const { rules, warnings } = await reviewRules(project, config);
  const changed = [...plans].filter(([, plan]) => plan.changes.length > 0).map(([client]) => client);
  if (hasChanges) printPastCalls(folders, rules);
  else if (errors.length === 0) print('The hooks are already up to date.');
  printParagraph([describeQuestionPlace(hookFolder, project, rules, hooksClaude)]);
  if (hasChanges && startsServer) printParagraph(ON_DEMAND);
  printParagraph([...notes, ...gaps]);
  if (hasChanges) printParagraph(listNextSteps(folders, changed));
  printParagraph(warnings.map(escapeControls));
  for (const { warning } of plans.values()) if (warning !== undefined) printToStderr(escapeControls(warning));
}

function printParagraph(lines: readonly string[]): void {
  if (lines.length > 0) print(`\n${lines.join('\n')}`);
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

function printPastCalls({ project, home }: SetupFolders, rules: RuleSet): void {
  const sinceMs = Date.now() - PAST_MS;
  const report = judgePastCalls({ project, isOnlyProject: true, home, env: process.env, sinceMs }, rules);
  const view = { days: PAST_DAYS, isFull: false, project, command: `mandate judge --past ${PAST_DAYS}d --project .` };
  if (report.calls > 0) printParagraph([pastReportText(report, view)]);
}

function listNextSteps(folders: SetupFolders, changed: readonly AgentClient[]): readonly string[] {
  const steps = [
    'Restart any coding agent that is running, so that it loads the hook.',
    ...changed.flatMap((client) => ADAPTERS[client].hook.advise?.(folders) ?? []),
    'Check that the hooks work: mandate doctor',
  ];
  const numbered = steps.map((step, index) => `  ${index + 1}. ${step}`);
  return ['To remove the hooks later, run: mandate init --undo', '', 'Next steps:', ...numbered];
}
