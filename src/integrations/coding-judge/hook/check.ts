import type { ClientToolCall } from '../../../judge/tool-names.ts';

/** A harmless command with which `mandate doctor` proves a hook. Hooks refuse it under all rules, without a record. */
export const CHECK_COMMAND = 'echo mandate-doctor';

/** The reason of that refusal. Codex would drop a full stop at its end. */
export const CHECK_ANSWER = 'The hook of Mandate has received the test call';

export function isCheckCall({ input }: ClientToolCall): boolean {
  return input['command'] === CHECK_COMMAND;
}
