import { formatQuestionAnswer, type CallDetails } from '../../adapters/claude/question.ts';
import { toRecordedCall } from '../../agent-runtime/calls/describe-call.ts';
import type { RuleDecision } from '../../judge/hook/decide.ts';
import type { HookCall } from '../../judge/hook/message.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { isBacklogFull } from '../local-calls.ts';
import { findInboxCause, needsInbox } from './inbox-cause.ts';
import { openQuestion } from './open-questions.ts';

/** A session of Claude Code that a person attends, and whose hook may ask her there. */
export interface Terminal extends CallDetails {
  readonly hookFolder: string;
  readonly sessionFolder: string | undefined;
}

/** Returns the answer that asks about a call in the terminal, or undefined if the question belongs in the inbox. */
export function askInTerminal(
  call: HookCall,
  decision: RuleDecision,
  terminal: Terminal | undefined,
): string | undefined {
  if (terminal === undefined || decision.verdict !== 'ask') return undefined;
  const { hookFolder, sessionFolder = call.folder, callId, transcript } = terminal;
  if (callId === undefined || isBacklogFull(hookFolder)) return undefined;
  try {
    if (needsInbox(hookFolder, call, decision)) return undefined;
    if (findInboxCause(hookFolder, [sessionFolder, call.folder]) !== undefined) return undefined;
    const id = `terminal-${Date.now()}-${process.pid}`;
    const asked = { ...toRecordedCall(call, decision), id, result: 'asked', askedIn: 'terminal' } as const;
    openQuestion(hookFolder, asked, callId, transcript);
  } catch {
    // A damaged file may have had a rejection, and a full disk would lose the record.
    return undefined;
  }
  return formatQuestionAnswer(explainQuestion(decision));
}

function explainQuestion({ rule, because, line, isIrreversible }: RuleDecision): string {
  const reason = escapeControls(redactSecrets(`Mandate asks because of rule ${rule}: ${because}.`));
  // The reasons of the built-in rules say this themselves.
  return isIrreversible === true && line !== undefined ? `${reason} This cannot be undone.` : reason;
}
