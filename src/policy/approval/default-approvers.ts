import { INVITATION_LABEL, type TokenRecord } from '../../contract/approval/principal.ts';

/** The people who decide a call if its rules name no approvers. */
export interface DefaultApprovers {
  /** The user of this machine, in a trusted namespace. */
  readonly user?: string | undefined;
  /** Returns the active people whom `mandate people invite` has made approvers. A team server has none. */
  readonly listInvited?: (() => readonly string[]) | undefined;
}

export function listDefaultApprovers({ user, listInvited }: DefaultApprovers): { id: string }[] {
  const people = [...(user === undefined ? [] : [user]), ...(listInvited?.() ?? [])];
  return [...new Set(people)].map((id) => ({ id }));
}

/** Returns whether an invited person with these tokens has signed in, or still can. */
export function isInvitationAlive(tokens: readonly TokenRecord[], now: string): boolean {
  return tokens.some(
    ({ label, revokedAt, expiresAt }) => label !== INVITATION_LABEL || (revokedAt === null && expiresAt > now),
  );
}
