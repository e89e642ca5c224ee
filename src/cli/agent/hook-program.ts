import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { readCallDetails, type CallDetails } from '../../adapters/claude/question.ts';
import { toSessionId, type toRecordedCall } from '../../agent-runtime/calls/describe-call.ts';
import { readRegularFile } from '../../files/read-file.ts';
import { isBehindGateway } from '../../config/mcp/gateways.ts';
import { placeCall } from '../../config/session-project.ts';
import type { WaitingNotice } from '../../contract/agent/agent-call.ts';
import { CLIENT_IDS, CODING_CLIENTS } from '../../contract/coding-clients.ts';
import { getUserHookFile } from '../../files/client-places.ts';
import { getHomeFolder } from '../../files/home.ts';
import { readQuestionPlace } from '../../judge/hook/ask-in.ts';
import { CHECK_ANSWER, isCheckCall } from '../../judge/hook/check.ts';
import { findCopiedStop, readDatabaseCopy } from '../../judge/hook/database-copy.ts';
import { containsMandateHook, USER_HOOK } from '../../judge/hook/folder.ts';
import {
  NO_OBJECTION,
  readHookMessage,
  formatRefusalAnswer,
  type HookCall,
  type HookEvent,
} from '../../judge/hook/message.ts';
import { isMcpTool } from '../../judge/mcp.ts';
import { markTurnEnd } from '../../judge/session/turn-log.ts';
import { askServer } from './ask-server.ts';
import { showDesktopNotice } from './desktop-notice.ts';
import { findRunningHookServer } from './hook-server.ts';
import { answerEventHere, judgeHere } from './judge-here.ts';
import { isBacklogFull, saveLocalCall, saveSessionEnd } from './local-calls.ts';
import { readServerSettings, restrictsTool } from './server-settings.ts';
import {
  startInBackground,
  findFailedStart,
  findStartingServerPid,
  getBackgroundLogPath,
  mayStartServer,
} from './start-in-background.ts';
import { runBackgroundUpdate, UPDATE_KIND } from './team-exchange.ts';
import { QUIET_VARIABLE } from './team-folder.ts';
import { answerTeamCall, answerTeamEvent } from './team-hook.ts';
import { findTeamServer, type TeamServer } from './team-server.ts';
import { askInTerminal, type Terminal } from './terminal/ask.ts';
import { markRun, settleQuestions } from './terminal/open-questions.ts';
import { noteUnknownTool } from './unknown-tools.ts';
import { findUserHookScope } from './user-hook.ts';

/*
 * Answers a hook while Mandate is not running, while a call waits, and always with a team's server or without a
 * POSIX shell. It starts Mandate only for a call that it cannot settle by itself.
 * `mandate init` copies this program to the data folder. It must start fast, so it imports no schemas and nothing of
 * Temporal.
 */

const START_TIMEOUT_MS = 20_000;
const POLL_MS = 100;
// Clients end a hook after 15 minutes, and some then run the call.
const LONGEST_HOOK_MS = 14.5 * 60_000;

type Cause = Parameters<typeof toRecordedCall>[1];

const RESTRICTED: Cause = {
  rule: 'configuration',
  because: "an approval rule or a cooldown in Mandate's configuration may apply to this tool",
};

const BACKLOG_FULL =
  'Mandate has no room left to record denied calls. Tell the person who runs you to run "mandate runs --sessions".';

const { env } = process;
// The hook's script has kept these from this process, but a Mandate that it starts needs them.
if (env['DEFERRED_CA_CERTS']) env['NODE_EXTRA_CA_CERTS'] = env['DEFERRED_CA_CERTS'];
const [, script = '', name, kind] = process.argv;
const isUserHook = process.argv.at(-1) === USER_HOOK;
const hookFolder = dirname(script);
const hookClient = CLIENT_IDS.find((each) => each === name) ?? 'claude';
// Copilot CLI also runs the hooks of Claude Code, with the same messages and answers. Only its hooks get this variable.
const copilot = hookClient === 'claude' && env['COPILOT_PROJECT_DIR'] ? 'copilot' : undefined;
// Grok Build runs those of Claude Code and Cursor.
const client = env['GROK_HOOK_EVENT'] ? 'grok' : (copilot ?? hookClient);
const text = kind === UPDATE_KIND ? '' : readFileSync(0, 'utf8');
const { answers, sessionVariable, attended } = CODING_CLIENTS[client];
// Without a shell, PWD is missing or outdated.
const sessionFolder = sessionVariable === 'PWD' ? process.cwd() : sessionVariable && env[sessionVariable];
const isAttended = env['CLAUDE_CODE_SESSION_ATTENDED'] === '1' || attended === 'always';
let gonePid: number | undefined;
let isServerBusy = false;
let mustWait = false;
let isVisitor = false;

if (kind === UPDATE_KIND) void runBackgroundUpdate(hookFolder);
else void answerHook().then(printAnswer);

function printAnswer(answer: string): void {
  const printed = answer === NO_OBJECTION && kind !== 'event' ? (answers.allow ?? answer) : answer;
  // Opening standard output takes a while, and most answers are empty.
  if (printed !== '') process.stdout.write(printed);
}

async function answerHook(): Promise<string> {
  try {
    if (isInsideRun()) return NO_OBJECTION;
    const message = readHookMessage(client, text);
    if (hasOwnHook(message)) return NO_OBJECTION;
    if (kind === 'event' && !('event' in message)) return noteEndOfCall(message);
    const scope = isUserHook ? findUserHookScope(message, env['CLAUDE_PROJECT_DIR'], hookFolder) : 'session';
    if (scope === undefined) return NO_OBJECTION;
    isVisitor = scope === 'visit';
    if ('event' in message) markTurnEnd(hookFolder, message);
    const team = findTeamServer(hookFolder);
    if (team !== undefined) return await answerWithTeam(message, team);
    const answer = await fetchAnswer({ mayWait: 'event' in message || findTerminal() === undefined });
    if (answer !== undefined) return answer;
    if (mustWait && !('event' in message)) return await askAttended(placeCall(message, { sessionFolder, isVisitor }));
    if ('event' in message) settleQuestions(hookFolder);
    if ('event' in message && message.event === 'session ended') saveSessionEnd(hookFolder, message);
    if (kind === 'event') return 'event' in message ? await answerEventHere(message, hookFolder) : NO_OBJECTION;
    if ('event' in message) throw new Error('the hook for calls has received another event');
    return await judgeLocally(placeCall(message, { sessionFolder, isVisitor }));
  } catch (error) {
    if (kind === 'event') return NO_OBJECTION;
    const why = error instanceof Error ? error.message : String(error);
    return formatRefusalAnswer(
      client,
      `Mandate cannot judge this call: ${why.slice(0, 300)}\nTell the person who runs you to run "mandate doctor".`,
    );
  }
}

async function answerWithTeam(message: HookCall | HookEvent, team: TeamServer): Promise<string> {
  const updater = env[QUIET_VARIABLE] === '1' ? script : undefined;
  const hook = {
    team,
    hookFolder,
    client,
    isAttended,
    updater,
    takesApproval: takesApproval(),
    onWaiting: announceWait,
  };
  if ('event' in message) return (await answerTeamEvent(message, hook)) || answerEventHere(message, hookFolder);
  if (isCheckCall(message)) return formatRefusalAnswer(client, CHECK_ANSWER);
  noteUnknownTool(hookFolder, message);
  return answerTeamCall(placeCall(message, { sessionFolder, isVisitor }), hook);
}

/** Records that a call has run. Claude Code reports this after each call. */
function noteEndOfCall(call: HookCall): string {
  const callId = readCallDetails(text)?.callId;
  if (callId !== undefined) markRun(hookFolder, toSessionId(call), callId);
  return NO_OBJECTION;
}

/** Returns the terminal of the session, if the hook may ask there. Codex would take a question for a yes. */
function findTerminal(): Terminal | undefined {
  const details = readAttendedCall();
  return details && readQuestionPlace(hookFolder) === 'terminal'
    ? { ...details, hookFolder, sessionFolder }
    : undefined;
}

/** Without a person, an approval would spare no question. It would lift a refusal, such as that of `--allowedTools`. */
function takesApproval(): boolean {
  return readAttendedCall()?.takesApproval === true && readQuestionPlace(hookFolder) !== undefined;
}

/** Cursor runs the hooks of Claude Code too, and only its messages show that. */
function readAttendedCall(): CallDetails | undefined {
  const isClaudeCode = client === 'claude' && readHookMessage(client, text).client === 'claude';
  return isClaudeCode && isAttended ? readCallDetails(text) : undefined;
}

/** Asks about a call that the running Mandate has left to people. */
async function askAttended(call: HookCall): Promise<string> {
  const judged = await judgeHere(call, hookFolder);
  const question = await askInTerminal(call, judged.cause, findTerminal());
  return question ?? (await fetchAnswer({ isPatient: true })) ?? judgeLocally(call);
}

/** A run gives its coding agent a hook of its own. */
function isInsideRun(): boolean {
  const socket = env['MANDATE_RUN_SOCKET'];
  return socket !== undefined && existsSync(socket) && statSync(socket).isSocket();
}

/** Returns whether the message comes from another client, whose own hook receives it too. */
function hasOwnHook({ client: sender }: HookCall | HookEvent): boolean {
  if (sender === hookClient || sender === 'claude') return false;
  const file = getUserHookFile(sender, env, getHomeFolder());
  return existsSync(file) && containsMandateHook(readRegularFile(file).toString());
}

/** Returns the answer of the running Mandate, or undefined if there is none. */
async function fetchAnswer({ isPatient = false, mayWait = true }): Promise<string | undefined> {
  const server = findRunningHookServer(hookFolder);
  if (server === undefined) return undefined;
  const answer = await askServer(server, {
    client,
    message: text,
    sessionFolder,
    isAttended,
    isVisitor,
    takesApproval: takesApproval(),
    mayWait,
    mayWake: mayStartServer(hookFolder),
    isPatient,
    onWaiting: announceWait,
  });
  isServerBusy = answer === 'busy';
  mustWait = answer === 'must wait';
  if (answer === 'gone') gonePid = server.pid;
  return typeof answer === 'string' ? undefined : answer.text;
}

function announceWait(notice: WaitingNotice): void {
  showDesktopNotice(hookFolder, notice);
  // The other clients show only a fixed text from their settings while a hook runs.
  if (answers.hasProgress !== true) return;
  const message = `This call waits for approval: ${notice.link}`;
  process.stdout.write(`${JSON.stringify({ type: 'progress', message })}\n`);
}

async function judgeLocally(call: HookCall): Promise<string> {
  if (isCheckCall(call)) return formatRefusalAnswer(client, CHECK_ANSWER);
  noteUnknownTool(hookFolder, call);
  const copy = readDatabaseCopy(hookFolder);
  const stop = findCopiedStop(copy?.stops ?? [], { ...call, sessionId: toSessionId(call) });
  if (stop !== undefined) return deny(call, stop, stop.message, copy?.notifiesDenials);
  const { rules, decision, cause, denial, isRestrictedElsewhere, answerAllowed } = await judgeHere(call, hookFolder);
  if (decision.verdict === 'deny') return deny(call, cause, denial, copy?.notifiesDenials);
  if (decision.verdict === 'allow' && !mayBeRestricted(call)) {
    saveLocalCall(hookFolder, call);
    return answerAllowed();
  }
  // A gateway knows only the rules of its own project.
  if (!isRestrictedElsewhere && isBehindGateway(hookFolder, call)) return NO_OBJECTION;
  const question = await askInTerminal(call, cause, findTerminal());
  if (question !== undefined) return question;
  return askAfterStart(call, decision.verdict === 'ask' ? cause : RESTRICTED, rules.waitSeconds);
}

/** Refuses a call. Starts Mandate only if people want a notification about it. */
function deny(call: HookCall, cause: Cause, message: string, isRouted: boolean | undefined): string {
  saveLocalCall(hookFolder, call, cause);
  try {
    const { isOutdated, notifiesDenials } = readServerSettings(hookFolder);
    if (isRouted ?? (notifiesDenials || isOutdated)) startInBackground(hookFolder, gonePid);
  } catch {
    // The next start sends the notification.
  }
  return formatRefusalAnswer(client, isBacklogFull(hookFolder) ? `${message}\n${BACKLOG_FULL}` : message);
}

/** Returns whether an approval rule or a cooldown may name a call that the rules allow. */
function mayBeRestricted({ tool }: HookCall): boolean {
  if (!isMcpTool(tool)) return false;
  const settings = readServerSettings(hookFolder);
  // Only a start reads a changed configuration file.
  return restrictsTool(settings, tool) || (settings.isOutdated && startInBackground(hookFolder, gonePid));
}

/** Starts Mandate in the background if necessary, and passes the call to it. */
async function askAfterStart(call: HookCall, decision: Cause, waitSeconds: number): Promise<string> {
  const refuse = (why: string): string => {
    saveLocalCall(hookFolder, call, decision);
    return formatRefusalAnswer(
      client,
      `A person must approve this call (rule ${decision.rule}): ${decision.because}.\n${why}`,
    );
  };
  const again = 'Continue with other work, and make exactly the same call again in a minute.';
  const giveUp = (): never => {
    printAnswer(refuse(`The call cannot wait any longer. ${again}`));
    process.exit();
  };
  setTimeout(giveUp, LONGEST_HOOK_MS - process.uptime() * 1_000).unref();
  // Also where hooks may not start Mandate, it may only have been slow.
  const lateAnswer = isServerBusy ? await fetchAnswer({ isPatient: true }) : undefined;
  if (lateAnswer !== undefined) return lateAnswer;
  const waitsUntil = Date.now() + waitSeconds * 1_000;
  let giveUpAt = Date.now() + START_TIMEOUT_MS;
  let firstPid: number | undefined;
  let failure: string | undefined;
  while (startInBackground(hookFolder, gonePid)) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    const pid = findStartingServerPid(hookFolder);
    firstPid ??= pid;
    // Later starts may still succeed, such as after the previous server has ended.
    failure = findFailedStart(hookFolder) ?? failure;
    // A slow start is worth the wait of the rules, a failing one is not.
    if (pid !== undefined && pid === firstPid && Date.now() < waitsUntil) giveUpAt = Date.now() + START_TIMEOUT_MS;
    const answer = await fetchAnswer({ isPatient: true });
    if (answer !== undefined) return answer;
    if (Date.now() > giveUpAt) {
      if (failure !== undefined)
        return refuse(
          `Mandate could not start and cannot ask a person. Continue with other work, and tell the person who runs you to run "mandate doctor". The cause:\n${failure}`,
        );
      const log = getBackgroundLogPath(dirname(hookFolder));
      return refuse(
        `Mandate is still starting and cannot ask a person yet. ${again} If Mandate is still starting then, tell the person who runs you to read ${log}`,
      );
    }
  }
  if (!existsSync(script))
    return refuse(
      'The data folder of Mandate is gone, so it cannot ask a person. Continue with other work, and tell the person who runs you to run "mandate init".',
    );
  return refuse(
    `Mandate ${isServerBusy ? 'does not answer' : 'is not running'} and cannot ask a person. Continue with other work, and tell the person who runs you to run "mandate dev".`,
  );
}
