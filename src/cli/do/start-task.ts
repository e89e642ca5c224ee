import { stringify } from 'yaml';
import { requireAuthor } from '../../integrations/tasks/git/author.ts';
import { findBase, listWarnings, nameStart, type FoundBase } from '../../integrations/tasks/git/base.ts';
import { rememberAnswers, type GitOptions } from '../../git/git.ts';
import { requirePushable } from '../../git/push.ts';
import { newRunId } from '../../lib/new-id.ts';
import { readConfig } from '../../config/config.ts';
import { Branch } from '../../contract/agent/delivery.ts';
import { KnownId } from '../../contract/approval/principal.ts';
import { summarizeFaults } from '../../contract/issues.ts';
import { AgentSpec } from '../../contract/run/pipeline.ts';
import type { RunInput } from '../../contract/run/run.ts';
import { pushRemoteOf } from '../../policy/agent/delivery.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { validateRunRequest } from '../../policy/run/admission.ts';
import { resolveRequester } from '../access/requester.ts';
import { createDecider } from '../approval/decider.ts';
import { invalidInput } from '../errors.ts';
import { printAnswer, printToStderr } from '../output.ts';
import { parseDurationOption } from '../duration-option.ts';
import { checkHosts, describeAccess, passShell, printLeftOut, resolveCopies, takeVariables } from './access.ts';
import { requireApprovers } from './approvers.ts';
import { ensureServer } from './background.ts';
import type { GitHubTask } from './github.ts';
import { readIssueTask } from './issue.ts';
import { checkMachine, confirmNoSandbox } from './machine.ts';
import { explainRefusedTask } from './open-task.ts';
import {
  chooseAgent,
  formatBudget,
  isInteractive,
  describeTaskAgent,
  parseBudget,
  requireText,
  requireValid,
  type DoOptions,
} from './options.ts';
import { readPullRequest, warnOfEndedBranch } from './pull-request.ts';
import { applySettings, type IsGiven } from './settings.ts';
import { createTaskPipeline, escapeTemplate, toSlug, type Task } from './task-pipeline.ts';

const SUFFIX_LENGTH = 4;

/** Checks what can be known in advance, starts the task's run, and follows it unless it is detached. */
export async function startTask(written: string | undefined, given: DoOptions, isGiven: IsGiven): Promise<void> {
  const { detach = false, json = false } = given;
  const isFromGitHub = given.pr !== undefined || given.issue !== undefined;
  const text = written === undefined && isFromGitHub ? undefined : requireText(written ?? '', 'task');
  const { options, save } = await applySettings(given, isGiven);
  const variables = takeVariables(options.env);
  const config = readConfig(process.env);
  const copy = await resolveCopies(options.copy, process.cwd(), config);
  const readGitHub = given.pr === undefined ? readIssueTask : readPullRequest;
  const source = isFromGitHub ? await readGitHub(text, options, config.github) : text;
  if (source === undefined) return;
  const git = rememberAnswers({ env: process.env });
  const {
    task: wanted,
    base,
    warnings,
  } = await readTask(source, { ...options, copy, env: Object.keys(variables) }, git);
  if (given.pr === undefined) warnings.push(...(await warnOfEndedBranch(base, config.github)));
  const named = given.pr === undefined ? options.branch : base.branch;
  const template = named === undefined ? undefined : escapeTemplate(named);
  for (const warning of warnings) printToStderr(escapeControls(warning));
  const prefix = `mandate/${toSlug(wanted.objective, 'task')}-`;
  if (options.printPipeline === true) {
    // Each run of the file needs a new branch.
    const pipeline = createTaskPipeline(wanted, template ?? `${prefix}{{run.id}}`);
    await save(wanted);
    printAnswer(json, pipeline, () => stringify(pipeline, { lineWidth: 0 }).trimEnd());
    return;
  }
  const who = await resolveRequester(options.as);
  // The workers of another server check their own machine, in PREFLIGHT.
  const { isLocal } = config;
  const runId = newRunId();
  const branch = named ?? prefix + runId.slice(0, SUFFIX_LENGTH);
  const [sandboxFault] = await Promise.all([
    isLocal ? checkMachine(wanted) : undefined,
    requireApprovers(
      wanted.approvers.filter((id) => id !== who),
      config,
    ),
    isLocal && checkHosts(wanted, config),
    isLocal && requirePushable({ folder: wanted.folder, base, branch }, git),
    isLocal && requireAuthor(wanted.folder, wanted.isSignedOff, git),
  ]);
  if (sandboxFault !== undefined) await confirmNoSandbox(sandboxFault);
  const task = { ...wanted, isSandboxed: wanted.isSandboxed && sandboxFault === undefined };
  const request = createRequest(task, template ?? branch, who, runId);
  // Temporal's libraries load while the server starts.
  const [{ attachToRun, startRunWithoutFollowing }] = await Promise.all([
    import('../run/start.ts'),
    isLocal && ensureServer(config, task.agent, pushRemoteOf(base)),
  ]);
  await save(task);
  printLeftOut(task);
  if (isLocal) await passShell(config, runId, variables);
  const decider = createDecider(config.token, () => who);
  const order = { request, runId, who, decider, detach, json, headline: describeTask(task, base, options) };
  await (detach ? startRunWithoutFollowing : attachToRun)(config, order).catch((error: unknown) => {
    if (task.feedback === undefined) throw error;
    return explainRefusedTask(error, runId, { url: task.feedback.url, hasText: text !== undefined, json });
  });
}

async function readTask(
  source: string | GitHubTask,
  options: DoOptions,
  git: GitOptions,
): Promise<{ task: Task; base: FoundBase; warnings: string[] }> {
  const given: Partial<GitHubTask> = typeof source === 'string' ? {} : source;
  const objective = typeof source === 'string' ? source : source.objective;
  const checks = options.check.map((check) => requireText(check, 'check'));
  const setup = options.setup === undefined ? undefined : requireText(options.setup, 'setup');
  const wanted = options.base === undefined ? undefined : requireText(options.base, 'base');
  const checkSeconds = parseDurationOption('check-timeout', options.checkTimeout);
  const branch = options.branch === undefined ? undefined : requireValid(Branch, options.branch, 'branch');
  const model = options.model === undefined ? undefined : requireValid(AgentSpec.shape.model, options.model, 'model');
  const approvers = [...new Set(options.approver)].map((id) => requireValid(KnownId, id, 'approver'));
  const folder = process.cwd();
  const base = given.base ?? (await findBase({ folder, remote: options.remote, base: wanted, branch }, git));
  const warnings = await listWarnings(folder, base, git);
  const agent = await chooseAgent(options.agent, options.program);
  const task: Task = {
    objective,
    agent,
    model,
    folder,
    remote: base.remoteName,
    // Git's settings could name another remote than that of the pull request.
    pushRemote: base.pushName ?? (given.feedback && base.remoteName),
    base: (base.mergesInto ?? base).branch,
    approvers,
    isSignedOff: options.signoff ?? false,
    runsHooks: options.hooks,
    setup,
    checks,
    checkSeconds,
    budget: parseBudget(options.budget, agent.adapter),
    hasPlan: options.plan,
    isSandboxed: options.sandbox,
    hosts: options.allowHost,
    copies: options.copy,
    variables: options.env,
    // A failed check is what the agent of a pull request is there to repair.
    asksAboutBase: isInteractive(options) && given.feedback === undefined,
    feedback: given.feedback,
    issue: given.issue,
  };
  return { task, base, warnings };
}

function createRequest(task: Task, branch: string, requester: string, runId: string): RunInput {
  const pipeline = createTaskPipeline(task, branch);
  const admitted = validateRunRequest({ pipeline, requester, baseDirectory: task.folder }, runId);
  if (admitted.ok) return admitted.request;
  throw invalidInput(`The task's pipeline is invalid: ${summarizeFaults(admitted.faults)}`, {
    hint: 'To see the pipeline, add --print-pipeline.',
  });
}

function describeTask(task: Task, base: FoundBase, options: DoOptions): string {
  const { agent, model, pushRemote, approvers, budget, isSandboxed } = task;
  // The default budget still applies to a custom program, but nothing says that it uses a paid model.
  const showsBudget = agent.command === undefined || options.budget !== undefined;
  const facts = [
    describeTaskAgent(agent) + (model === undefined ? '' : ` (${model})`),
    base.mergesInto === undefined
      ? `from ${nameStart(base)}${pushRemote === undefined ? '' : ` to ${pushRemote}`}`
      : `adds a commit to ${nameStart(base)}`,
    approvers.length > 0 && `reviewed by ${approvers.join(' or ')}`,
    showsBudget && `at most ${formatBudget(budget)}`,
    isSandboxed ? 'sandboxed' : 'not sandboxed',
  ];
  const howToLeave = options.detach === true ? '' : ' Ctrl-C leaves it running.';
  return escapeControls(`${facts.filter(Boolean).join(', ')}.${describeAccess(task)}${howToLeave}`);
}
