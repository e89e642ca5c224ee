import type { Problem } from '../adapters/shared/task.ts';
import { truncate } from '../../contract/text.ts';
import type { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import { addUsage, askAboutBudget, limitOf, recordUsage, usageOf } from '../../policy/agent/budget.ts';
import { nextAttemptMs } from '../../policy/agent/provider-wait.ts';
import { isAgentWorking, type AgentRecord } from '../../policy/agent/record.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { cancelWorkflow } from '../../activities/cancel-workflow.ts';
import { GitError } from '../../git/git.ts';
import { undoStaging } from './git/staged.ts';
import { treeDigest } from './git/tree.ts';
import type { CodingDeps } from './runtime/task-deps.ts';
import type { AgentTurnOutcome } from '../../agent-runtime/command/turn-outcome.ts';
import type { AgentProgram } from '../../agent-runtime/run-agent-program.ts';
import type { TurnEvents } from '../../activities/agent/turn/turn-events.ts';
import { listCallWorkflows } from '../../policy/agent/call-workflows.ts';
import { storeChange } from './runtime/change.ts';
import { TASK_CLIENTS, type Client } from './runtime/clients.ts';
import { foldersOf } from './runtime/clone.ts';
import { runClient, type CodingTurn } from './runtime/run-client.ts';

const OUTAGE =
  /\b(?:50[0234]|529)\b|overloaded|high demand|connection error|(?:unable to|cannot) connect|fetch failed|stream disconnected/i;
const MAX_TEXT = 10_000;
// Fits into a request in any script.
const MAX_ANSWER = 50_000;

const CANCELLED = { status: 'cancelled' } as const;

/**
 * Runs one turn of a coding agent: its last message is the plan, or its files become a commit, or else its last message
 * is an answer. If the turn has to be repeated or people are asked, it counts as cancelled, and the agent's record says
 * what comes first.
 */
export async function runCodingTurn(
  program: AgentProgram,
  agent: AgentRecord,
  events: TurnEvents,
  deps: CodingDeps,
): Promise<AgentTurnOutcome> {
  const { coding, spec } = agent;
  const { adapter } = spec.stage.agent;
  if (coding === undefined || adapter === 'command') throw new Error(`Agent ${program.id} has no clone.`);
  const turn = { adapter, program, agent, coding, events, deps };
  await undoStaging(foldersOf(spec, deps), { env: deps.hostEnv });
  // Only the signature is missing, so the client does not start again.
  if (coding.unsigned !== undefined) return keepResult(coding.unsigned, { status: 'done' }, turn);
  const client = TASK_CLIENTS[adapter];
  const { outcome, transcript } = await runClient(turn);
  const exitCause =
    outcome.status === 'failed'
      ? client.explainExit(outcome.exitCode ?? null, `${outcome.message}\n${outcome.stderrTail}`)
      : undefined;
  const { message = '', untilMs, cause: own } = transcript.problem ?? {};
  const cause = own ?? exitCause ?? (OUTAGE.test(message) ? 'outage' : undefined);
  let isCurable = false;
  const after = await events.updateAgent((changing) => {
    const { coding: now = coding } = changing.agent;
    const isWait = cause === 'outage' || cause === 'usage limit';
    // A long task may reach a usage limit many times.
    const hasProgressed = cause === 'usage limit' && usageOf(changing.agent).calls > usageOf(agent).calls;
    const waits = hasProgressed ? 0 : (coding.outages ?? 0);
    const until = isWait ? nextAttemptMs(cause, waits, Date.now(), untilMs) : undefined;
    const isHopeless = isWait ? until === undefined : cause === 'lost session' && coding.session === undefined;
    isCurable = outcome.status !== 'done' && cause !== undefined && !isHopeless;
    changing.agent = { ...changing.agent, coding: { ...now, outages: isWait ? waits + 1 : 0 } };
    if (isCurable) applyProblem(changing, client, { cause, message, untilMs: until });
    recordUsage(changing);
  });
  if (isCurable) return CANCELLED;
  if (outcome.status !== 'done') return outcome;
  for (const id of listCallWorkflows(after.coding)) await cancelWorkflow(id);
  if (!isAgentWorking(after)) return CANCELLED;
  return keepResult(redactSecrets(transcript.lastMessage), outcome, turn);
}

async function keepResult(text: string, outcome: AgentTurnOutcome, turn: CodingTurn): Promise<AgentTurnOutcome> {
  const { program, events } = turn;
  const { phase } = turn.agent;
  const fault = await (phase === 'PLAN' ? submitPlan(truncate(text, MAX_TEXT), turn) : storeResult(text, turn)).catch(
    (error: unknown) => {
      if (error instanceof GitError) return error.message;
      throw error;
    },
  );
  if (program.signal.aborted) return CANCELLED;
  if (fault === undefined) return outcome;
  await events.updateAgent((changing) => changing.markAsFailing(fault));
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
    if (!askAboutBudget(changing)) changing.markAsFailing(`${client.name} has used up its budget. ${error}`);
  }
  if (untilMs !== undefined) {
    const until = new Date(untilMs).toISOString();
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

/** Stores the commit of a turn, or else asks people to read its answer. Returns why there is neither. */
async function storeResult(text: string, turn: CodingTurn): Promise<string | undefined> {
  const { program, agent, events } = turn;
  if (agent.answer !== undefined) {
    await events.updateAgent((changing) => {
      const { answer: _earlier, ...rest } = changing.agent;
      changing.agent = rest;
    });
  }
  if (await storeChange(text, turn)) return undefined;
  if (text === '')
    return `agent ${program.agent.id} didn't change any files or give an answer. Describe the task in more detail, and start again.`;
  const answer = text.length > MAX_ANSWER ? `${truncate(text, MAX_ANSWER)}\n\n(The rest was too long.)` : text;
  await events.handleEvent({ type: 'output', name: 'answer', content: answer });
  await events.updateAgent((changing) => {
    changing.agent = { ...changing.agent, answer };
    changing.ask({ about: 'answer' });
  });
  return undefined;
}
