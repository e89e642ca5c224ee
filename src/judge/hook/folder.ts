/** The subfolder of the data folder with the files for hooks. */
export const HOOK_FOLDER = 'judge';

/** Returns whether settings start Mandate's hook. */
export function containsMandateHook(text: string): boolean {
  return /\/judge\/hook\.(?:sh|cjs)/.test(text);
}
