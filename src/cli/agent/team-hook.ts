import { statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createCallTitle } from '../../agent-runtime/calls/describe-call.ts';
import type { WaitingNotice } from '../../contract/agent/agent-call.ts';
import type { HookAnswer, HookMessageInput } from '../../contract/agent/team-hook.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import { truncate } from '../../contract/truncate.ts';
import type { RuleDecision } from '../../judge/hook/decide.ts';
import {
  formatRefusalAnswer,
  NO_OBJECTION,
  type AgentClient,
  type HookCall,
  type HookEvent,
} from '../../judge/hook/message.ts';
import { getLocalPlatform } from '../../judge/local-context.ts';
import { redactSecrets } from '../../policy/secrets.ts';
import { judgeHere } from './judge-here.ts';
import { askTeam, type TeamFailure, type TeamServer } from './team-server.ts';

/** A hook that judges by itself, and asks through the server of its team. */
export interface TeamHook {
  readonly team: TeamServer;
  readonly hookFolder: string;
  /** The client whose form the answer has. */
  readonly client: AgentClient;
  readonly isAttended: boolean;
  readonly takesApproval?: boolean;
  readonly onWaiting: (notice: WaitingNotice) => void;
}

type TeamCall = NonNullable<HookMessageInput['call']>;

// Calls that need no person wait only this long to learn of a stop, and not at all for a while after that.
const QUICK_MS = 3_000;
const SILENT_FILE = 'team-silent';
const SILENT_FOR_MS = 15_000;
// Proxies close requests that take longer than about a minute.
const SLICE_SECONDS = 20;
const SLACK_MS = 20_000;
const RETRY_MS = 1_000;
// Clients end a hook after 15 minutes, and some then run the call.
const LONGEST_WAIT_SECONDS = 14 * 60;
const TURN_END_WAIT_MS = 2 * 60_000;
const MAX_TEXT = 2_000;

/** Returns what the hook prints for a call. Only a call that needs a person is sent with its arguments. */
export async function answerTeamCall(call: HookCall, hook: TeamHook): Promise<string> {
  const { project, rules, decision, denial, answerAllowed } = await judgeHere(call, hook.hookFolder, { isTeam: true });
  const { approvers } = rules;
  const { tool, folder } = call;
  const platform = getLocalPlatform();
  const about = { tool, folder, platform, repository: basename(project), decision: shorten(decision), input: {} };
  const from = { client: hook.client, session: call.session.slice(0, 200) };
  if (decision.verdict === 'deny') {
    await tell({ ...from, call: { ...about, input: { command: createCallTitle(call) } } }, hook);
    return formatRefusalAnswer(hook.client, denial);
  }
  if (decision.verdict === 'allow') {
    const told = await tell({ ...from, call: about }, hook);
    if (told?.needsInput !== true) return told?.output || answerAllowed();
  }
  const whole = { ...about, input: call.input as JsonObject, isWhole: true as const };
  const asked = {
    ...whole,
    takesApproval: hook.takesApproval === true,
    ...(approvers && { approvers: [...approvers] }),
  };
  const answer = await awaitDecision(from, asked, Math.min(rules.waitSeconds, LONGEST_WAIT_SECONDS), hook);
  return 'failure' in answer ? formatRefusalAnswer(hook.client, explainFailure(decision, answer)) : answer.output;
}

function shorten({ instead: _instead, terms, budget, ...decision }: RuleDecision): TeamCall['decision'] {
  if (decision.verdict === 'allow') return { verdict: 'allow', rule: '', because: '' };
  const { because, reason } = decision;
  const cut = (text: string): string => truncate(redactSecrets(text), MAX_TEXT);
  const { also = [], ...first } = terms ?? {};
  const uses = budget === undefined ? [] : [budget].flat();
  // Only what an earlier server cannot enforce is sent as a list.
  const restrictions = omitUndefined({
    terms: also.length === 0 ? terms : [first, ...also],
    budget: uses.length > 1 || uses[0]?.by !== undefined ? uses : uses[0],
  });
  return { ...decision, ...restrictions, because: cut(because), ...(reason !== undefined && { reason: cut(reason) }) };
}

async function awaitDecision(
  from: HookMessageInput,
  call: TeamCall,
  seconds: number,
  { team, onWaiting }: TeamHook,
): Promise<HookAnswer | TeamFailure> {
  const until = Date.now() + seconds * 1_000;
  // The first answer comes at once, with the link for the notice.
  let answer = await askTeam(team, { ...from, call }, SLACK_MS);
  if ('failure' in answer || !answer.isWaiting) return answer;
  if (answer.notice !== undefined) onWaiting(answer.notice);
  while (Date.now() < until) {
    const totalWaitSeconds = Math.max(0, (until - Date.now()) / 1_000);
    const waitSeconds = Math.min(SLICE_SECONDS, totalWaitSeconds);
    const pause = startPause(Math.min(RETRY_MS, until - Date.now()));
    const waiting = { ...call, waitSeconds, totalWaitSeconds };
    answer = await askTeam(team, { ...from, call: waiting }, waitSeconds * 1_000 + SLACK_MS);
    // The request outlives a restart of the server.
    if ('failure' in answer ? answer.failure === 'refused' : !answer.isWaiting) break;
    await pause();
  }
  return answer;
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
  if (event === 'other') return NO_OBJECTION;
  const message = { client: hook.client, session: session.slice(0, 200), event, isAttended: hook.isAttended };
  const until = Date.now() + TURN_END_WAIT_MS;
  for (;;) {
    const pause = startPause(RETRY_MS);
    const answer = await tell(message, hook);
    if (answer?.isWaiting !== true || Date.now() > until) return answer?.output ?? NO_OBJECTION;
    await pause();
  }
}

/** Sends a message that the agent can do without. Returns undefined unless the server answers quickly. */
async function tell(message: HookMessageInput, { team, hookFolder }: TeamHook): Promise<HookAnswer | undefined> {
  const silent = join(hookFolder, SILENT_FILE);
  if (Math.abs(Date.now() - (statSync(silent, { throwIfNoEntry: false })?.mtimeMs ?? 0)) < SILENT_FOR_MS)
    return undefined;
  const answer = await askTeam(team, message, QUICK_MS);
  if (!('failure' in answer)) return answer;
  try {
    if (answer.failure === 'silent') writeFileSync(silent, '');
  } catch {
    // A full disk must not stop the agent.
  }
  return undefined;
}
