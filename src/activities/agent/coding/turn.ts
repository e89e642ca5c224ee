import path from 'node:path';
import type { Problem } from '../../../adapters/shared/task.ts';
import { CHANGE_OUTPUTS } from '../../../contract/agent/change.ts';
import type { Change } from '../../../contract/agent/change.ts';
import { truncate } from '../../../contract/text.ts';
import type { AgentLifecycle } from '../../../policy/agent/agent-lifecycle.ts';
import { addUsage, askAboutBudget, limitOf, recordUsage, usageOf } from '../../../policy/agent/budget.ts';
import { isAgentWorking } from '../../../policy/agent/record.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';
import { startRound } from '../../../policy/agent/rounds.ts';
import { redactSecrets } from '../../../policy/secrets.ts';
import { cancelWorkflow } from '../../cancel-workflow.ts';
import { commitTree } from '../../git/commit.ts';
import { GitError } from '../../git/git.ts';
import { treeDigest } from '../../git/tree.ts';
import type { AgentDeps } from '../agent-deps.ts';
import type { AgentTurnOutcome } from '../command/turn-outcome.ts';
import { isSandboxed } from '../sandbox.ts';
import type { AgentProgram } from '../turn/run-agent-program.ts';
import type { TurnEvents } from '../turn/turn-events.ts';
import { listCallWorkflows } from '../../../policy/agent/call-workflows.ts';
import { TASK_CLIENTS } from './clients.ts';
import type { Client } from './clients.ts';
import { foldersOf } from './clone.ts';
import { createCommitMessage } from './prompt.ts';
import { runClient } from './run-client.ts';
import type { CodingTurn } from './run-client.ts';

// For a provider that does not say when its limit ends.
const UNKNOWN_WAIT_MS = 15 * 60_000;
// Keeps a limit that has already ended from starting the client again and again.
const SHORTEST_WAIT_MS = 5_000;
// The waits double from one minute, so this lasts for an hour.
const MAX_OUTAGES = 6;
const OUTAGE =
  /\b(?:50[0234]|529)\b|overloaded|high demand|connection error|(?:unable to|cannot) connect|fetch failed|stream disconnected/i;
const MAX_TEXT = 10_000;

const CANCELLED = { status: 'cancelled' } as const;

/**
 * Runs one turn of a coding agent: its last message is the plan, or its files become a commit. If the turn has to be
 * repeated, it counts as cancelled, and the agent's record says what comes first.
 */
export async function runCodingTurn(
  program: AgentProgram,
  agent: AgentRecord,
  events: TurnEvents,
  deps: AgentDeps,
): Promise<AgentTurnOutcome> {
  const { coding, spec, phase } = agent;
  const { adapter } = spec.stage.agent;
  if (coding === undefined || adapter === 'command') throw new Error(`Agent ${program.id} has no clone.`);
  const turn = { adapter, program, agent, coding, events, deps };
  const client = TASK_CLIENTS[adapter];
  const { outcome, transcript } = await runClient(turn);
  const exitCause =
    outcome.status === 'failed'
      ? client.explainExit(outcome.exitCode ?? null, `${outcome.message}\n${outcome.stderrTail}`)
      : undefined;
  const { message = '', untilMs, cause: own } = transcript.problem ?? {};
  const cause = own ?? exitCause ?? (OUTAGE.test(message) ? 'outage' : undefined);
  const { session, outages = 0 } = coding;
  const isHopeless = cause === 'lost session' ? session === undefined : cause === 'outage' && outages >= MAX_OUTAGES;
  const isCurable = outcome.status !== 'done' && cause !== undefined && !isHopeless;
  const after = await events.updateAgent((changing) => {
    const { coding: now = coding } = changing.agent;
    changing.agent = { ...changing.agent, coding: { ...now, outages: cause === 'outage' ? outages + 1 : 0 } };
    const until = cause === 'outage' ? Date.now() + 60_000 * 2 ** outages : untilMs;
    if (isCurable) applyProblem(changing, client, { cause, message, untilMs: until });
    recordUsage(changing);
  });
  if (isCurable) return CANCELLED;
  if (outcome.status !== 'done') return outcome;
  for (const id of listCallWorkflows(after.coding)) await cancelWorkflow(id);
  if (!isAgentWorking(after)) return CANCELLED;
  const text = truncate(redactSecrets(transcript.lastMessage), MAX_TEXT);
  const fault = await (phase === 'PLAN' ? submitPlan(text, turn) : storeChange(text, turn)).catch((error: unknown) => {
    if (error instanceof GitError) return error.message;
    throw error;
  });
  if (program.signal.aborted) return CANCELLED;
  if (fault === undefined) return outcome;
  await events.updateAgent((changing) => changing.markAsFailing(`${phase} failed: ${fault}`));
  return CANCELLED;
}

function applyProblem(changing: AgentLifecycle, client: Client, { cause, message, untilMs }: Problem): void {
  const { coding, phase } = changing.agent;
  const error = truncate(redactSecrets(message), 500);
  if (cause === 'login') changing.ask({ about: 'login', error, command: client.loginCommand });
  if (cause === 'budget') {
    // The client has used up the remainder, whatever total it reports.
    addUsage(changing, {
      usd: Math.max((limitOf(changing.agent, 'maxUsd') ?? 0) - (usageOf(changing.agent).usd ?? 0), 0),
    });
    if (!askAboutBudget(changing))
      changing.markAsFailing(`${phase} failed: ${client.name} has used up its budget. ${error}`);
  }
  if (cause === 'usage limit' || cause === 'outage') {
    const until = new Date(
      Math.max(untilMs ?? Date.now() + UNKNOWN_WAIT_MS, Date.now() + SHORTEST_WAIT_MS),
    ).toISOString();
    changing.agent = { ...changing.agent, resumeAt: until };
    changing.addFact('agent.event', { phase, event: 'waiting', until, message: error });
  }
  if (cause === 'lost session' && coding !== undefined) {
    const { session: _session, ...rest } = coding;
    changing.agent = { ...changing.agent, coding: rest };
    const lost = `${client.name} has lost its session. A new one starts with the task, the plan and the files.`;
    changing.addFact('agent.event', { phase, event: 'session', message: lost });
  }
}

/** Returns why the plan is not valid. */
async function submitPlan(
  text: string,
  { program, agent, coding, events, deps }: CodingTurn,
): Promise<string | undefined> {
  const { id } = program.agent;
  const digest = await treeDigest(foldersOf(agent.spec, deps), { env: deps.hostEnv, signal: program.signal });
  if (digest !== coding.startDigest)
    return `agent ${id} changed files before its plan was accepted. Start again with a sandbox, which prevents that.`;
  if (text === '') return `agent ${id} ended its turn without a plan. Start again.`;
  await events.handleEvent({ type: 'plan', plan: { text } });
  return undefined;
}

/** Makes the commit and stores it as the stage's outputs. Returns why there is none. */
async function storeChange(
  summary: string,
  { program, agent, coding, events, deps }: CodingTurn,
): Promise<string | undefined> {
  const { base, startDigest: setUp } = coding;
  const { agent: its } = agent.spec.stage;
  const { checkout: folder, workspace, tree, gitFolder } = foldersOf(agent.spec, deps);
  const { title, message } = createCommitMessage(summary, its.objective);
  const work = { base, tree, gitFolder, setUp, message, folder, into: path.join(workspace, 'outputs') };
  const made = await commitTree(work, { env: deps.hostEnv, signal: program.signal }).catch((error: unknown) => {
    if (error instanceof GitError && !program.signal.aborted) return error;
    throw error;
  });
  if (made instanceof GitError) {
    // The agent can ignore generated files, or remove a nested repository.
    await events.updateAgent((changing) =>
      startRound(changing, { cause: 'check', check: 'commit', message: made.message }),
    );
    return undefined;
  }
  if (made === undefined) {
    const said = summary === '' ? '' : ` It said: "${truncate(summary.replaceAll(/\s+/g, ' '), 500)}"`;
    return `agent ${its.id} changed no file, so there is nothing to review.${said} Describe the task in more detail, and start again.`;
  }
  const { bundleFile, diffFile, ...facts } = made;
  const change: Change = { base, ...facts, title, summary, isSandboxed: isSandboxed(its) };
  await events.handleEvent({ type: 'output', name: CHANGE_OUTPUTS.bundle, path: path.relative(workspace, bundleFile) });
  await events.handleEvent({
    type: 'output',
    name: CHANGE_OUTPUTS.diff,
    path: path.relative(workspace, diffFile),
    mediaType: 'text/x-diff',
  });
  await events.handleEvent({ type: 'output', name: CHANGE_OUTPUTS.change, content: change });
  return undefined;
}
