// The denied calls of a task count as errors and violations. Their texts pass into the reasons of pauses, revocations
// and failures, and into questions to overseers.

/** The type of the error. Texts have it before a colon and the call. */
export const CALL_DENIED = 'CallDenied';

const FORBIDDEN_CALL = 'tried a call that rule';

export function describeForbiddenCall(agent: string, rule: string, title: string): string {
  return `Agent ${agent} ${FORBIDDEN_CALL} ${rule} denies: ${title}`;
}

export function quotesDeniedCall(text: string): boolean {
  return text.includes(`${CALL_DENIED}: `) || text.includes(FORBIDDEN_CALL);
}
