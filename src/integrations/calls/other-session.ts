import { isHookCall } from '../../contract/dispatch/subject.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import type { Call } from './call.ts';
import type { Ruling } from './ruling.ts';

// A key is shared by all sessions of an agent. If Ben names Ana's order, his call finds her action. So the rules judge his
// call before he even learns that it exists, and their denial concerns only him.

/** Hooks share their requests between the sessions of one person, and send no facts by which these could differ. */
export function isFromOtherSession({ given, action, sessionId }: Call, { draft }: CallRequest): boolean {
  return given.key !== undefined && draft.call.sessionId !== sessionId && !isHookCall(action);
}

/** Judges a call by its own arguments, whatever those of the action are that it has found. */
export async function findOwnDenial({ given, entrance }: Call): Promise<Ruling | undefined> {
  const ruling = await entrance.judge(given.context === undefined ? given.input : { ...given.input, ...given.edits });
  return ruling.verdict === 'deny' ? ruling : undefined;
}
