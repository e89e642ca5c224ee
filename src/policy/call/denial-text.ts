/** The type of the error that a task's denied call counts as. Texts have it before a colon and the call. */
export const CALL_DENIED = 'CallDenied';

export function describeForbiddenCall(agent: string, rule: string, title: string): string {
  return `Agent ${agent} tried a call that rule ${rule} denies: ${title}`;
}
