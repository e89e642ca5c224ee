import { isHookCall } from '../../contract/dispatch/subject.ts';
import { findChanges, getArguments, type CallRequest } from '../../policy/call/call-request.ts';
import type { Call } from './call.ts';
import type { Ruling } from './ruling.ts';

// A key is shared by all sessions of an agent. If Ben names Ana's order, his call finds her action, with its arguments
// and its result. So the rules judge his call before he learns anything, and their denial concerns only him.

/** What the rules let a call do with the action of another session. */
export interface Access {
  /** Whether the rules are known not to deny the caller the arguments of the action. */
  readonly mayReadArguments: boolean;
}

/** Hooks share their requests between the sessions of one person, and send no facts by which these could differ. */
export function isFromOtherSession({ given, action, sessionId }: Call, { draft }: CallRequest): boolean {
  return given.key !== undefined && draft.call.sessionId !== sessionId && !isHookCall(action);
}

/** Judges a call by its own arguments, and by those of the action that it has found. */
export async function judgeAccess(
  { given, entrance }: Call,
  { draft }: CallRequest,
): Promise<Access | { readonly denial: Ruling }> {
  const hasFacts = given.context !== undefined;
  const own = hasFacts ? { ...given.input, ...given.edits } : given.input;
  const ruling = await entrance.judge(own);
  if (ruling.verdict === 'deny') return { denial: ruling };
  const others = getArguments(draft);
  if (findChanges(own, others) === undefined) return { mayReadArguments: true };
  // The facts were looked up for the caller's arguments, and say nothing about others.
  return { mayReadArguments: !hasFacts && (await entrance.judge(others)).verdict !== 'deny' };
}
