import { stringify } from 'yaml';
import { findBase, listWarnings } from '../../activities/git/base.ts';
import { requirePushable } from '../../activities/git/push.ts';
import { newRunId } from '../../lib/new-id.ts';
import { isNoServerConfigured, readConfig } from '../../config/config.ts';
import type { Base } from '../../contract/agent/change.ts';
import { summarizeFaults } from '../../contract/issues.ts';
import type { RunInput } from '../../contract/run/run.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { validateRunRequest } from '../../policy/run/admission.ts';
import { resolveRequester } from '../access/requester.ts';
import { createDecider } from '../approval/decider.ts';
import { invalidInput } from '../errors.ts';
import { printAnswer, printToStderr } from '../output.ts';
import { ensureServer } from './background.ts';
import { checkMachine, confirmNoSandbox } from './machine.ts';
import { chooseAgent, formatBudget, nameAgent, parseBudget, parseCheckSeconds, requireText } from './options.ts';
import type { DoOptions } from './options.ts';
import { createTaskPipeline, toSlug } from './task-pipeline.ts';
import type { Task } from './task-pipeline.ts';

const SUFFIX_LENGTH = 4;

/** Checks what can be known in advance, starts the task's run, and follows it unless it is detached. */
export async function startTask(text: string, options: DoOptions): Promise<void> {
  const { detach = false, json = false } = options;
  const config = readConfig(process.env);
  const { task: wanted, base, warnings } = await readTask(text, options);
  for (const warning of warnings) printToStderr(escapeControls(warning));
  const prefix = `mandate/${toSlug(wanted.objective, 'task')}-`;
  if (options.printPipeline === true) {
    // Each run of the file needs a new branch.
    const pipeline = createTaskPipeline(wanted, `${prefix}{{run.id}}`);
    printAnswer(json, pipeline, () => stringify(pipeline, { lineWidth: 0 }).trimEnd());
    return;
  }
  const who = await resolveRequester(options.as);
  // The workers of another server check their own machine, in PREFLIGHT.
  const isLocal = isNoServerConfigured(process.env);
  const runId = newRunId();
  const branch = prefix + runId.slice(0, SUFFIX_LENGTH);
  const [sandboxFault] = await Promise.all([
    isLocal ? checkMachine(wanted) : undefined,
    isLocal && requirePushable({ folder: wanted.folder, base, branch }, { env: process.env }),
  ]);
  if (sandboxFault !== undefined) await confirmNoSandbox(sandboxFault);
  const task = { ...wanted, isSandboxed: wanted.isSandboxed && sandboxFault === undefined };
  const request = createRequest(task, branch, who, runId);
  // Temporal's libraries load while the server starts.
  const [{ attachToRun, startRunWithoutFollowing }] = await Promise.all([
    import('../run/start.ts'),
    isLocal && ensureServer(config, task.agent, base.remote),
  ]);
  const decider = createDecider(config.token, () => who);
  const order = { request, runId, who, decider, detach, json, headline: describeTask(task) };
  await (detach ? startRunWithoutFollowing : attachToRun)(config, order);
}

async function readTask(text: string, options: DoOptions): Promise<{ task: Task; base: Base; warnings: string[] }> {
  const objective = requireText(text, 'task');
  const checks = options.check.map((check) => requireText(check, 'check'));
  const setup = options.setup === undefined ? undefined : requireText(options.setup, 'setup');
  const wanted = options.base === undefined ? undefined : requireText(options.base, 'base');
  const checkSeconds = parseCheckSeconds(options.checkTimeout);
  const folder = process.cwd();
  const found = await findBase({ folder, remote: options.remote, base: wanted }, { env: process.env });
  const { remoteName, ...base } = found;
  const warnings = await listWarnings(folder, found, { env: process.env });
  const agent = await chooseAgent(options.agent, options.program);
  const task: Task = {
    objective,
    agent,
    folder,
    remote: remoteName,
    base: base.branch,
    setup,
    checks,
    checkSeconds,
    budget: parseBudget(options.budget, agent.adapter),
    hasPlan: options.plan,
    isSandboxed: options.sandbox,
    hosts: options.allowHost,
  };
  return { task, base, warnings };
}

function createRequest(task: Task, branch: string, requester: string, runId: string): RunInput {
  const pipeline = createTaskPipeline(task, branch);
  const admitted = validateRunRequest({ pipeline, requester, baseDirectory: task.folder }, runId);
  if (admitted.ok) return admitted.request;
  throw invalidInput(`The pipeline of the task is invalid: ${summarizeFaults(admitted.faults)}`, {
    hint: 'To see the pipeline, repeat the command with --print-pipeline.',
  });
}

function describeTask({ agent, remote, base, budget, isSandboxed }: Task): string {
  const sandbox = isSandboxed ? 'sandboxed' : 'not sandboxed';
  return escapeControls(
    `${nameAgent(agent)}, from ${remote}/${base}, at most ${formatBudget(budget)}, ${sandbox}. You can leave.`,
  );
}
