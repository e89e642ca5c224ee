import { findAnsweringHook } from '../../adapters/claude/answering-hooks.ts';
import { selectInputCoveredByApproval, toSessionId } from '../../tasks/calls/describe-call.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { readDatabaseCopy } from '../../../files/hook/database-copy.ts';
import type { RuleDecision } from '../../coding-judge/hook/decide.ts';
import type { HookCall } from '../../coding-judge/hook/message.ts';
import { toQuestionKey } from '../../../files/hook/question-key.ts';
import { redactSecretsIn } from '../../../values/secrets.ts';
import { readServerSettings, restrictsTool } from '../server-settings.ts';

// The terminal is enough for a question that only the person at it would get, and that Mandate has no decision about.

/** Returns why all questions about calls in these folders go to the inbox, or undefined if the terminal may ask. */
export function findInboxCause(hookFolder: string, folders: readonly string[]): string | undefined {
  const { isOutdated, inboxCause } = readServerSettings(hookFolder);
  if (isOutdated) return 'Mandate has not read its configuration file since the last change';
  if (inboxCause !== '') return inboxCause;
  const copy = readDatabaseCopy(hookFolder);
  if (copy !== undefined && copy.inbox === undefined) return 'the hooks cannot read the open requests';
  if (copy?.inbox?.cause !== undefined) return copy.inbox.cause;
  const hook = findAnsweringHook(folders, process.env);
  return hook && `another hook could answer for you (${hook})`;
}

/** Returns whether a call that asks has something of its own that only the inbox can do. */
export function needsInbox(hookFolder: string, call: HookCall, decision: RuleDecision): boolean {
  const { terms = {}, budget } = decision;
  if (Object.keys(terms).length > 0 || budget !== undefined) return true;
  return restrictsTool(readServerSettings(hookFolder), call.tool) || hasRequestInForce(hookFolder, call);
}

function hasRequestInForce(hookFolder: string, call: HookCall): boolean {
  const own = toSessionId(call);
  const inForce = (readDatabaseCopy(hookFolder)?.inbox?.requests ?? []).filter(
    ({ sessionId = own, untilMs = Infinity }) => sessionId === own && untilMs > Date.now(),
  );
  if (inForce.length === 0) return false;
  const payload = redactSecretsIn(selectInputCoveredByApproval(call)) as JsonObject;
  const key = toQuestionKey({ tool: call.tool, folder: call.folder }, payload);
  return inForce.some((request) => request.key === key);
}
