import { describeTarget, resumeCommand, type PartTarget } from '../pause.ts';

/** The value of `what` for a global stop. */
export const EVERYTHING = '*';

/** The global stop, or the revocation of an agent or a session. */
export interface SessionStop {
  readonly what: string;
  readonly by: string | null;
  readonly reason: string;
}

/** A pause that names an agent or a tool. */
export interface SessionPause {
  readonly target: PartTarget;
  readonly by: string | null;
  readonly reason: string;
}

export function explainStop({ what, by, reason }: SessionStop): string {
  const who = by ?? 'a policy';
  const why = reason === '' ? '' : `: ${reason}`;
  const next = 'Stop now: make no further calls, and tell the person who runs you.';
  return what === EVERYTHING
    ? `${who} has stopped all agents${why}. ${next}`
    : `${who} has revoked your agent ${what}${why}. ${next}`;
}

export function explainPause({ target, by, reason }: SessionPause): string {
  const why = reason === '' ? '' : `: ${reason}`;
  return `Not done: ${by ?? 'a policy'} has paused ${describeTarget(target)}${why}. Do not try to do the same in another way. An operator resumes with: ${resumeCommand(target)}`;
}
