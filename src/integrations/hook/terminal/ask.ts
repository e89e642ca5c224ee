import { formatQuestionAnswer, type CallDetails } from '../../adapters/claude/question.ts';
import { toRecordedCall } from '../../tasks/calls/describe-call.ts';
import type { RuleDecision } from '../../coding-judge/hook/decide.ts';
import type { HookCall } from '../../coding-judge/hook/message.ts';
import { prefixReason } from '../../../judge/grounds.ts';
import { DENIED_BY_RULE } from '../../../judge/rule-line.ts';
import { escapeControls } from '../../../values/plain-text.ts';
import { redactSecrets } from '../../../values/secrets.ts';
import { truncate } from '../../../values/truncate.ts';
import { isBacklogFull } from '../local-calls.ts';
import { findInboxCause, needsInbox } from './inbox-cause.ts';
import { openQuestion } from './open-questions.ts';

const MAX_REASON = 300;

/** A session of Claude Code that a person attends, and whose hook may ask them there. */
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
    const asked = {
      ...toRecordedCall(call, noteException(decision)),
      id,
      result: 'asked',
      askedIn: 'terminal',
    } as const;
    openQuestion(hookFolder, asked, callId, transcript);
  } catch {
    // A damaged file may have had a rejection, and a full disk would lose the record.
    return undefined;
  }
  return formatQuestionAnswer(explainQuestion(decision));
}

/** The record must show that a Yes overrode a denial, even if its title cuts off the `# ask:` comment. */
function noteException(decision: RuleDecision): RuleDecision {
  if (decision.reason === undefined) return decision;
  const reason = truncate(redactSecrets(decision.reason), MAX_REASON);
  return { ...decision, ...prefixReason(`the agent asked to override a denial (${reason}): `, decision) };
}

/** Claude Code shows the command above this text, including the agent's reason. */
function explainQuestion({ rule, because, grounds, line, isIrreversible, reason }: RuleDecision): string {
  const isException = reason !== undefined;
  const start = isException ? 'Mandate denied this call by rule' : 'Mandate needs your approval under rule';
  const why = grounds?.code === 'rule_denies' ? `${grounds.prefix ?? ''}${DENIED_BY_RULE}` : because;
  const sentences = [`${start} ${rule}: ${why}.`];
  // The reasons of the built-in rules say this themselves.
  if (isIrreversible === true && line !== undefined) sentences.push('This cannot be undone.');
  if (isException) sentences.push('Yes overrides the denial once, and runs the whole command.');
  return escapeControls(redactSecrets(sentences.join(' ')));
}
