import { createCallTitle, toSessionId, type CallCause } from '../../tasks/calls/describe-call.ts';
import type { WaitingNotice } from '../../../contract/agent/agent-call.ts';
import type { HookAnswer, HookMessageInput } from '../../../contract/agent/team-hook.ts';
import { findCopiedStop, readDatabaseCopy } from '../../../files/hook/database-copy.ts';
import type { RuleDecision } from '../../coding-judge/hook/decide.ts';
import {
  formatRefusalAnswer,
  NO_OBJECTION,
  type AgentClient,
  type HookCall,
  type HookEvent,
} from '../../coding-judge/hook/message.ts';
import { saveLocalCall } from '../local-calls.ts';
import { saveLateDenial } from './backlog.ts';
import { findTeamStop, readTeamCopy, type CopyInUse, type TeamCopy } from './copy.ts';
import { exchange, QUICK_MS, tell, updateInBackground, type TeamExchange, type TeamLink } from './exchange.ts';
import { judgeForTeam, type JudgedForTeam, type TeamCall } from './judge.ts';
import type { TeamFailure } from './server.ts';

/** A hook that judges by itself, and asks through the server of its team. */
export interface TeamHook extends TeamLink {
  /** The client whose form the answer has. */
  readonly client: AgentClient;
  readonly isAttended: boolean;
  readonly takesApproval?: boolean;
  /** Set for a reading tool that no rule of the project restricts: the program that updates the copy meanwhile. */
  readonly updater?: string | undefined;
  readonly onWaiting: (notice: WaitingNotice) => void;
}

/** One judgement of a call. A new one begins if the server has newer rules. */
interface Round {
  readonly call: HookCall;
  readonly hook: TeamHook;
  readonly before: CopyInUse;
  readonly judged: JudgedForTeam;
  readonly startedAt: number;
  readonly isLast: boolean;
  /** Names the record of a denial. */
  readonly id: string;
}

// Proxies close requests that take longer than about a minute.
const SLICE_SECONDS = 20;
const SLACK_MS = 20_000;
const RETRY_MS = 1_000;
// Clients end a hook after 15 minutes, and some then run the call.
const LONGEST_WAIT_SECONDS = 14 * 60;
const TURN_END_WAIT_MS = 2 * 60_000;
// Two servers with different rules could otherwise keep a call going round.
const MAX_ROUNDS = 5;

const DAMAGED = {
  rule: 'stopped',
  because: "the laptop's copy of the team's stops and rules is damaged",
  message:
    'The copy of your team\'s stops and rules on this machine is damaged or could not be saved, so no call runs until the server answers. Tell the person who runs you to run "mandate doctor".',
} as const;

/** Returns what the hook prints for a call. Only a call that needs a person is sent with its arguments. */
export async function answerTeamCall(call: HookCall, hook: TeamHook): Promise<string> {
  const { hookFolder, team, updater } = hook;
  // A person may have stopped the agents of this laptop in a database of its own.
  const ownStop = findCopiedStop(readDatabaseCopy(hookFolder)?.stops ?? [], { ...call, sessionId: toSessionId(call) });
  if (ownStop !== undefined) {
    saveLocalCall(hookFolder, call, ownStop);
    return formatRefusalAnswer(hook.client, ownStop.message);
  }
  let before = readTeamCopy(hookFolder, team);
  let judged = await judgeForTeam(call, hookFolder, before.copy);
  const needsNoAnswer = updater !== undefined && isFree(call, judged, before.copy);
  if (needsNoAnswer && updateInBackground(hookFolder, updater)) return judged.withWarning(judged.answerAllowed());
  const startedAt = Date.now();
  const id = `laptop-${startedAt}-${Math.random().toString(36).slice(2)}`;
  for (let count = 1; ; count += 1) {
    const result = await answerRound({ call, hook, before, judged, startedAt, id, isLast: count === MAX_ROUNDS });
    if (typeof result === 'string') return judged.withWarning(result);
    before = result.after;
    judged = await judgeForTeam(call, hookFolder, before.copy);
    // The server has seen this call as an allowed one, and has just sent its stops.
    if (result.wasAllowed && isFree(call, judged, before.copy)) return judged.withWarning(judged.answerAllowed());
  }
}

function isFree(call: HookCall, { decision }: JudgedForTeam, copy: TeamCopy): boolean {
  return decision.verdict === 'allow' && copy.isDamaged !== true && findTeamStop(copy, call) === undefined;
}

/** Returns the answer for the client, or the newer copy by which the call must be judged again. */
async function answerRound(round: Round): Promise<string | { after: CopyInUse; wasAllowed: boolean }> {
  const { call, hook, before, judged, startedAt } = round;
  const { verdict } = judged.decision;
  if (verdict !== 'ask') {
    const input = verdict === 'deny' ? { command: createCallTitle(call) } : {};
    const timeoutMs = Math.max(0, startedAt + QUICK_MS - Date.now());
    const { answer, after } = await tell(hook, before, toMessage(round, { ...judged.about, input }), timeoutMs);
    if ('failure' in answer) return answerAlone(round, answer, after.copy);
    if (answer.isOutdated) return { after, wasAllowed: verdict === 'allow' };
    if (verdict === 'deny') return formatRefusalAnswer(hook.client, judged.denial);
    if (answer.needsInput !== true) return answer.output || judged.answerAllowed();
  }
  const whole = { ...(await judged.describeWhole()), takesApproval: hook.takesApproval === true };
  const { answer, after } = await awaitDecision(round, whole);
  if ('failure' in answer) return answerAlone(round, answer, after.copy, true);
  return answer.isOutdated ? { after, wasAllowed: false } : answer.output;
}

function toMessage({ call, hook, id, isLast }: Round, about: TeamCall): HookMessageInput {
  const sent = { ...about, id, ...(!isLast && { mayJudgeAgain: true as const }) };
  return { client: hook.client, session: call.session.slice(0, 200), call: sent };
}

/** Answers by the copy, because the server has not. Keeps a refusal for the server's ledger. */
function answerAlone(round: Round, failure: TeamFailure, copy: TeamCopy, needsServer = false): string {
  const { call, hook, judged, id } = round;
  const { decision, about } = judged;
  const refuse = (cause: CallCause, message: string): string => {
    saveLateDenial(hook.hookFolder, call, cause, id);
    return formatRefusalAnswer(hook.client, message);
  };
  const stop = findTeamStop(copy, call);
  if (stop !== undefined) return refuse(stop, stop.message);
  // The server can only show the lines of its own rules.
  const loaded = { rules: judged.rules, version: round.before.copy.rules.version };
  const cited = about.line === undefined ? {} : { line: about.line, source: { loaded } };
  const cause = { rule: decision.rule, because: decision.because, grounds: decision.grounds, ...cited };
  if (decision.verdict === 'deny') return refuse(cause, judged.denial);
  if (needsServer) return refuse(cause, explainFailure(decision, failure));
  if (copy.isDamaged) return refuse(DAMAGED, `${DAMAGED.message}\n${failure.message}`);
  return judged.answerAllowed();
}

async function awaitDecision(round: Round, call: TeamCall): Promise<TeamExchange> {
  const { hook, judged, startedAt } = round;
  const until = startedAt + Math.min(judged.rules.waitSeconds, LONGEST_WAIT_SECONDS) * 1_000;
  const ask = (sent: TeamCall, timeoutMs: number): Promise<TeamExchange> =>
    exchange(hook, round.before, toMessage(round, sent), timeoutMs);
  // The first answer comes at once, with the link for the notice.
  let latest = await ask(call, SLACK_MS);
  if ('failure' in latest.answer || !latest.answer.isWaiting) return latest;
  if (latest.answer.notice !== undefined) hook.onWaiting(latest.answer.notice);
  while (Date.now() < until) {
    const totalWaitSeconds = Math.max(0, (until - Date.now()) / 1_000);
    const waitSeconds = Math.min(SLICE_SECONDS, totalWaitSeconds);
    const pause = startPause(Math.min(RETRY_MS, until - Date.now()));
    latest = await ask({ ...call, waitSeconds, totalWaitSeconds }, waitSeconds * 1_000 + SLACK_MS);
    if (isFinal(latest.answer)) break;
    await pause();
  }
  return latest;
}

/** The request outlives a restart of the server. */
function isFinal(answer: HookAnswer | TeamFailure): boolean {
  return 'failure' in answer ? answer.failure === 'refused' : !answer.isWaiting;
}

/** Returns a function that waits for the rest of a time that starts now. */
function startPause(ms: number): () => Promise<void> {
  const end = Date.now() + ms;
  return () => new Promise((resolve) => setTimeout(resolve, Math.max(0, end - Date.now())));
}

function explainFailure({ rule, because }: RuleDecision, { failure, message }: TeamFailure): string {
  const next =
    failure === 'refused'
      ? 'The call did not run. Continue with other work.'
      : 'The call did not run. Continue with other work, and make exactly the same call again later. If this lasts, tell the person who runs you to run "mandate doctor".';
  return `A person must approve this call (rule ${rule}): ${because}.\n${message}\n${next}`;
}

/** Returns what the hook prints at the end of a turn or a session. */
export async function answerTeamEvent({ event, session }: HookEvent, hook: TeamHook): Promise<string> {
  if (event === 'other' || event === 'review') return NO_OBJECTION;
  const message = { client: hook.client, session: session.slice(0, 200), event, isAttended: hook.isAttended };
  const until = Date.now() + TURN_END_WAIT_MS;
  for (;;) {
    const pause = startPause(RETRY_MS);
    const { answer } = await tell(hook, readTeamCopy(hook.hookFolder, hook.team), message);
    if ('failure' in answer) return NO_OBJECTION;
    if (!answer.isWaiting || Date.now() > until) return answer.output;
    await pause();
  }
}
