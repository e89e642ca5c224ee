import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { CallCause } from '../../tasks/calls/describe-call.ts';
import { formatRefusalAnswer, type HookCall } from '../../coding-judge/hook/message.ts';
import { saveLocalCall } from '../local-calls.ts';
import { findFailedStart, findStartingServerPid, getBackgroundLogPath } from '../start-in-background.ts';
import type { HookInvocation } from './invocation.ts';
import type { LocalServer } from './local-server.ts';
import { printHookAnswer } from './print.ts';

interface InboxCall {
  readonly call: HookCall;
  readonly cause: CallCause;
  /** How long the rules let a call wait. */
  readonly waitSeconds: number;
}

const START_TIMEOUT_MS = 20_000;
const POLL_MS = 100;
// Clients end a hook after 15 minutes, and some then run the call.
const LONGEST_HOOK_MS = 14.5 * 60_000;

const AGAIN = 'Continue with other work, and make exactly the same call again in a minute.';

/** Starts Mandate in the background if necessary, and passes it a call for the inbox. Refuses the call if that fails. */
export async function askAfterStart(
  { call, cause, waitSeconds }: InboxCall,
  invocation: HookInvocation,
  server: LocalServer,
): Promise<string> {
  const { hookFolder, client } = invocation;
  const refuse = (why: string): string => {
    saveLocalCall(hookFolder, call, cause);
    const need = `A person must approve this call (rule ${cause.rule}): ${cause.because}.`;
    return formatRefusalAnswer(client, `${need}\n${why}`);
  };
  const giveUp = (): never => {
    printHookAnswer(invocation, refuse(`The call cannot wait any longer. ${AGAIN}`));
    process.exit();
  };
  setTimeout(giveUp, LONGEST_HOOK_MS - process.uptime() * 1_000).unref();
  // Also where hooks may not start Mandate, it may only have been slow.
  const lateAnswer = server.getSilence() === 'busy' ? await server.ask({ isPatient: true }) : undefined;
  if (lateAnswer !== undefined) return lateAnswer;

  const waitsUntil = Date.now() + waitSeconds * 1_000;
  let giveUpAt = Date.now() + START_TIMEOUT_MS;
  let firstPid: number | undefined;
  let failure: string | undefined;
  while (server.start()) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    const pid = findStartingServerPid(hookFolder);
    firstPid ??= pid;
    // Later starts may still succeed, such as after the previous server has ended.
    failure = findFailedStart(hookFolder) ?? failure;
    // A slow start is worth the wait of the rules, a failing one is not.
    const isFirstStart = pid !== undefined && pid === firstPid;
    if (isFirstStart && Date.now() < waitsUntil) giveUpAt = Date.now() + START_TIMEOUT_MS;
    const answer = await server.ask({ isPatient: true });
    if (answer !== undefined) return answer;
    if (Date.now() > giveUpAt) return refuse(explainUnfinishedStart(hookFolder, failure));
  }
  return refuse(explainNoStart(invocation, server));
}

function explainUnfinishedStart(hookFolder: string, failure: string | undefined): string {
  if (failure !== undefined)
    return `Mandate could not start and cannot ask a person. ${adviseCommand('doctor')} The cause:\n${failure}`;
  const log = getBackgroundLogPath(dirname(hookFolder));
  return `Mandate is still starting and cannot ask a person yet. ${AGAIN} If Mandate is still starting then, tell the person who runs you to read ${log}`;
}

function explainNoStart({ script }: HookInvocation, server: LocalServer): string {
  if (!existsSync(script))
    return `The data folder of Mandate is gone, so it cannot ask a person. ${adviseCommand('init')}`;
  const state = server.getSilence() === 'busy' ? 'does not answer' : 'is not running';
  return `Mandate ${state} and cannot ask a person. ${adviseCommand('dev')}`;
}

function adviseCommand(command: string): string {
  return `Continue with other work, and tell the person who runs you to run "mandate ${command}".`;
}
