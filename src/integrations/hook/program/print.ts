import type { WaitingNotice } from '../../../contract/agent/agent-call.ts';
import { CODING_CLIENTS } from '../../../contract/coding-clients.ts';
import { NO_OBJECTION } from '../../coding-judge/hook/message.ts';
import { showDesktopNotice } from '../desktop-notice.ts';
import type { HookInvocation } from './invocation.ts';

export function printHookAnswer({ client, isForEvents }: HookInvocation, answer: string): void {
  const { allow = NO_OBJECTION } = CODING_CLIENTS[client].answers;
  const printed = answer === NO_OBJECTION && !isForEvents ? allow : answer;
  // Opening standard output takes a while, and most answers are empty.
  if (printed !== '') process.stdout.write(printed);
}

/** Tells the person that a call waits in the inbox. */
export function announceWait({ client, hookFolder }: HookInvocation, notice: WaitingNotice): void {
  showDesktopNotice(hookFolder, notice);
  // The other clients show only a fixed text from their settings while a hook runs.
  if (CODING_CLIENTS[client].answers.hasProgress !== true) return;
  const message = `This call is waiting for approval: ${notice.link}`;
  process.stdout.write(`${JSON.stringify({ type: 'progress', message })}\n`);
}
