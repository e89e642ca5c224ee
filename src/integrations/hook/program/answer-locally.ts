import { toSessionId, type CallCause } from '../../tasks/calls/describe-call.ts';
import { isBehindGateway } from '../../../config/mcp/gateways.ts';
import { placeCall } from '../../../config/session-project.ts';
import { CHECK_ANSWER, isCheckCall } from '../../coding-judge/hook/check.ts';
import { findCopiedStop, readDatabaseCopy } from '../../../files/hook/database-copy.ts';
import { formatRefusalAnswer, NO_OBJECTION, type HookCall, type HookEvent } from '../../coding-judge/hook/message.ts';
import { isMcpTool } from '../../../judge/tool-names.ts';
import { answerEventHere, judgeHere } from '../judge-here.ts';
import { isBacklogFull, saveLocalCall, saveSessionEnd } from '../local-calls.ts';
import { readServerSettings, restrictsTool } from '../server-settings.ts';
import { askInTerminal } from '../terminal/ask.ts';
import { settleQuestions } from '../terminal/open-questions.ts';
import { noteUnknownTool } from '../unknown-tools.ts';
import { askAfterStart } from './ask-after-start.ts';
import { createLocalServer, type LocalServer } from './local-server.ts';
import type { ScopedInvocation } from './scoped-invocation.ts';

const RESTRICTED: CallCause = {
  rule: 'configuration',
  because: "an approval rule or a cooldown in Mandate's configuration may apply to this tool",
};

const BACKLOG_FULL =
  'Mandate has no room left to record denied calls. Tell the person who runs you to run "mandate runs --sessions".';

/** Returns the answer to an event on a machine without a team. */
export async function answerLocalEvent(event: HookEvent, invocation: ScopedInvocation): Promise<string> {
  const { hookFolder } = invocation;
  const answer = await createLocalServer(invocation).ask({});
  if (answer !== undefined) return answer;
  settleQuestions(hookFolder);
  if (event.event === 'session ended') saveSessionEnd(hookFolder, event);
  if (!invocation.isForEvents) throw new Error('the hook for calls has received another event');
  return answerEventHere(event, hookFolder);
}

/** Returns the answer to a call on a machine without a team. A running Mandate is asked first, because it is faster. */
export async function answerLocalCall(message: HookCall, invocation: ScopedInvocation): Promise<string> {
  const { hookFolder, terminal } = invocation;
  const server = createLocalServer(invocation);
  const answer = await server.ask({ mayWait: terminal === undefined });
  if (answer !== undefined) return answer;
  const call = placeCall(message, invocation);
  if (server.getSilence() !== 'must wait') return judgeWithoutServer(call, invocation, server);

  // The server has found no stop, and has left the call to people.
  const { cause, withWarning } = await judgeHere(call, hookFolder);
  const question = askInTerminal(call, cause, terminal);
  if (question !== undefined) return withWarning(question);
  return (await server.ask({ isPatient: true })) ?? judgeWithoutServer(call, invocation, server);
}

async function judgeWithoutServer(call: HookCall, invocation: ScopedInvocation, server: LocalServer): Promise<string> {
  const { hookFolder, client, terminal } = invocation;
  if (isCheckCall(call)) return formatRefusalAnswer(client, CHECK_ANSWER);
  noteUnknownTool(hookFolder, call);
  const copy = readDatabaseCopy(hookFolder);
  const deny = (cause: CallCause, message: string): string => {
    saveLocalCall(hookFolder, call, cause);
    startForNotification(hookFolder, server, copy?.notifiesDenials);
    return formatRefusalAnswer(client, isBacklogFull(hookFolder) ? `${message}\n${BACKLOG_FULL}` : message);
  };

  const stop = findCopiedStop(copy?.stops ?? [], { ...call, sessionId: toSessionId(call) });
  if (stop !== undefined) return deny(stop, stop.message);
  const judged = await judgeHere(call, hookFolder);
  const { rules, decision, cause, denial, isRestrictedElsewhere, answerAllowed, withWarning } = judged;
  // A gateway knows only the rules of its own project.
  const isLeftToGateway = (): boolean => !isRestrictedElsewhere && isBehindGateway(hookFolder, call);
  if (decision.needsRelay && isLeftToGateway()) return withWarning(NO_OBJECTION);
  if (decision.verdict === 'deny') return withWarning(deny(cause, denial));
  if (decision.verdict === 'allow' && !mayBeRestricted(call, hookFolder, server)) {
    saveLocalCall(hookFolder, call);
    return withWarning(answerAllowed());
  }
  if (isLeftToGateway()) return withWarning(NO_OBJECTION);
  const question = askInTerminal(call, cause, terminal);
  if (question !== undefined) return withWarning(question);
  const asking = { call, cause: decision.verdict === 'ask' ? cause : RESTRICTED, waitSeconds: rules.waitSeconds };
  return withWarning(await askAfterStart(asking, invocation, server));
}

/** Starts Mandate only if people want a notification about denied calls. A changed route overrules the configuration. */
function startForNotification(hookFolder: string, server: LocalServer, isRouted: boolean | undefined): void {
  try {
    const { isOutdated, notifiesDenials } = readServerSettings(hookFolder);
    if (isRouted ?? (notifiesDenials || isOutdated)) server.start();
  } catch {
    // The next start sends the notification.
  }
}

/** Returns whether an approval rule or a cooldown may name a call that the rules allow. */
function mayBeRestricted({ tool }: HookCall, hookFolder: string, server: LocalServer): boolean {
  if (!isMcpTool(tool)) return false;
  const settings = readServerSettings(hookFolder);
  // Only a start reads a changed configuration file.
  return restrictsTool(settings, tool) || (settings.isOutdated && server.start());
}
