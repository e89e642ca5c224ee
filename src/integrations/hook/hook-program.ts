import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { readCallDetails } from '../adapters/claude/question.ts';
import { toSessionId } from '../tasks/calls/describe-call.ts';
import { placeCall } from '../../config/session-project.ts';
import { getUserHookFile } from '../../files/client-places.ts';
import { getHomeFolder } from '../../files/home.ts';
import { readRegularFile } from '../../files/read-file.ts';
import { CHECK_ANSWER, isCheckCall } from '../coding-judge/hook/check.ts';
import { containsMandateHook } from '../../files/hook/folder.ts';
import {
  formatRefusalAnswer,
  NO_OBJECTION,
  readHookMessage,
  type HookCall,
  type HookEvent,
} from '../coding-judge/hook/message.ts';
import { markTurnEnd } from '../coding-judge/session/turn-log.ts';
import { answerEventHere } from './judge-here.ts';
import { answerLocalCall, answerLocalEvent } from './program/answer-locally.ts';
import { readInvocation, type HookInvocation } from './program/invocation.ts';
import { addScope, type ScopedInvocation } from './program/scoped-invocation.ts';
import { announceWait, printHookAnswer } from './program/print.ts';
import { runBackgroundUpdate, UPDATE_KIND } from './team/exchange.ts';
import { QUIET_VARIABLE } from './team/folder.ts';
import { answerTeamCall, answerTeamEvent, type TeamHook } from './team/hook.ts';
import { findTeamServer, type TeamServer } from './team/server.ts';
import { markRun } from './terminal/open-questions.ts';
import { noteUnknownTool } from './unknown-tools.ts';
import { findUserHookScope } from './user-hook.ts';

/*
 * Answers a hook while Mandate is not running, while a call waits, and always with a team's server or without a
 * POSIX shell. This file decides who answers a message, and the folder `program` has the steps.
 * `mandate init` copies this program to the data folder. It must start fast, so it imports no schemas and nothing of
 * Temporal.
 */

void main();

async function main(): Promise<void> {
  const { argv, env } = process;
  // The hook's script has kept these from this process, but a Mandate that it starts needs them.
  if (env['DEFERRED_CA_CERTS']) env['NODE_EXTRA_CA_CERTS'] = env['DEFERRED_CA_CERTS'];
  const [, script = '', , kind] = argv;
  if (kind === UPDATE_KIND) return runBackgroundUpdate(dirname(script));
  const invocation = readInvocation();
  const answer = await answerHook(invocation).catch((error: unknown) => answerFailure(invocation, error));
  printHookAnswer(invocation, answer);
}

async function answerHook(invocation: HookInvocation): Promise<string> {
  const { hookFolder, client, text, isForEvents, isUserHook } = invocation;
  if (isInsideRun()) return NO_OBJECTION;
  const message = readHookMessage(client, text);
  if (hasOwnHook(message, invocation)) return NO_OBJECTION;
  if ('event' in message && message.event === 'review') return NO_OBJECTION;
  if (isForEvents && !('event' in message)) return noteEndOfCall(message, invocation);
  const scope = isUserHook ? findUserHookScope(message, process.env['CLAUDE_PROJECT_DIR'], hookFolder) : 'session';
  if (scope === undefined) return NO_OBJECTION;
  if ('event' in message) markTurnEnd(hookFolder, message);

  const scoped = addScope(invocation, message, scope === 'visit');
  const team = findTeamServer(hookFolder);
  if (team !== undefined) return answerWithTeam(message, scoped, team);
  return 'event' in message ? answerLocalEvent(message, scoped) : answerLocalCall(message, scoped);
}

function answerFailure({ client, isForEvents }: HookInvocation, error: unknown): string {
  if (isForEvents) return NO_OBJECTION;
  const why = error instanceof Error ? error.message : String(error);
  return formatRefusalAnswer(
    client,
    `Mandate cannot judge this call: ${why.slice(0, 300)}\nTell the person who runs you to run "mandate doctor".`,
  );
}

/** A run gives its coding agent a hook of its own. */
function isInsideRun(): boolean {
  const socket = process.env['MANDATE_RUN_SOCKET'];
  return socket !== undefined && existsSync(socket) && statSync(socket).isSocket();
}

/** Returns whether the message comes from another client, whose own hook receives it too. */
function hasOwnHook({ client: sender }: HookCall | HookEvent, { hookClient }: HookInvocation): boolean {
  if (sender === hookClient || sender === 'claude') return false;
  const file = getUserHookFile(sender, process.env, getHomeFolder());
  return existsSync(file) && containsMandateHook(readRegularFile(file).toString());
}

/** Records that a call has run. Claude Code reports this after each call. */
function noteEndOfCall(call: HookCall, { hookFolder, text }: HookInvocation): string {
  const callId = readCallDetails(text)?.callId;
  if (callId !== undefined) markRun(hookFolder, toSessionId(call), callId);
  return NO_OBJECTION;
}

async function answerWithTeam(
  message: HookCall | HookEvent,
  invocation: ScopedInvocation,
  team: TeamServer,
): Promise<string> {
  const { script, hookFolder, client, isAttended, takesApproval } = invocation;
  const hook: TeamHook = {
    team,
    hookFolder,
    client,
    isAttended,
    takesApproval,
    updater: process.env[QUIET_VARIABLE] === '1' ? script : undefined,
    onWaiting: (notice) => announceWait(invocation, notice),
  };
  if ('event' in message) return (await answerTeamEvent(message, hook)) || answerEventHere(message, hookFolder);
  if (isCheckCall(message)) return formatRefusalAnswer(client, CHECK_ANSWER);
  noteUnknownTool(hookFolder, message);
  return answerTeamCall(placeCall(message, invocation), hook);
}
