import type { ActionError, ActionErrorCode } from '../../contract/dispatch/error-cause.ts';

export function toActionError(code: ActionErrorCode, error: string): ActionError {
  return { error, errorCause: { code } };
}
