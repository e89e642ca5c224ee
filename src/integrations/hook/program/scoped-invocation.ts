import { readCallDetails } from '../../adapters/claude/question.ts';
import { readQuestionPlace } from '../../../files/hook/ask-in.ts';
import type { HookCall, HookEvent } from '../../coding-judge/hook/message.ts';
import type { Terminal } from '../terminal/ask.ts';
import type { HookInvocation } from './invocation.ts';

/** An invocation whose message concerns Mandate, with the answers that its client can take. */
export interface ScopedInvocation extends HookInvocation {
  /** Whether the session is in a project without `init`, and only reaches into one that has it. */
  readonly isVisitor: boolean;
  /** Set if the hook may ask in the terminal. */
  readonly terminal?: Terminal | undefined;
  /** Whether an approval in the inbox may spare the client's own question. */
  readonly takesApproval: boolean;
}

/**
 * Only Claude Code with a person gets a question or an approval as the answer. Codex would take a question for a yes.
 * Without a person, an approval would spare no question, but lift a refusal such as that of `--allowedTools`.
 */
export function addScope(
  invocation: HookInvocation,
  message: HookCall | HookEvent,
  isVisitor: boolean,
): ScopedInvocation {
  const { hookFolder, text, sessionFolder, isAttended } = invocation;
  const plain: ScopedInvocation = { ...invocation, isVisitor, takesApproval: false };
  // Cursor runs the hooks of Claude Code too, and only its messages show that.
  if (message.client !== 'claude' || !isAttended || 'event' in message) return plain;
  const place = readQuestionPlace(hookFolder);
  const details = readCallDetails(text);
  if (place === undefined || details === undefined) return plain;
  const terminal = place === 'terminal' ? { ...details, hookFolder, sessionFolder } : undefined;
  return { ...plain, terminal, takesApproval: details.takesApproval };
}
