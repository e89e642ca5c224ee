/** The people who decide a call if its rules name no approvers. */
export interface DefaultApprovers {
  /** The user of this machine, in a trusted namespace. */
  readonly user?: string | undefined;
  /** Returns the active people that `mandate people invite` has added. */
  readonly listInvited?: (() => readonly string[]) | undefined;
}

export function listDefaultApprovers({ user, listInvited }: DefaultApprovers): { id: string }[] {
  const people = [...(user === undefined ? [] : [user]), ...(listInvited?.() ?? [])];
  return [...new Set(people)].map((id) => ({ id }));
}
