/** Starts the reason of a rejection that returns the work to the agent. It works in every channel and in signals. */
export const REQUEST_CHANGES = 'Request changes:';

const CODING_ROUNDS = 3;

interface RoundSettings {
  readonly adapter?: string | undefined;
  readonly budget: { readonly maxRounds?: number | undefined };
}

/** Returns how often an agent may enter EXECUTE, or undefined if failed checks and reviewers do not return its work. */
export function maxRoundsOf({ adapter, budget }: RoundSettings): number | undefined {
  return budget.maxRounds ?? (adapter === 'command' ? undefined : CODING_ROUNDS);
}

/** Returns the changes that the reason of a rejection asks for, or undefined for a final rejection. */
export function readRequestedChanges(reason: string): string | undefined {
  const text = reason.trim();
  if (!text.toLowerCase().startsWith(REQUEST_CHANGES.toLowerCase())) return undefined;
  return text.slice(REQUEST_CHANGES.length).trim() || undefined;
}

/** Returns the changes that all these rejections ask for, or undefined if any of them is final. */
export function joinRequestedChanges(
  rejections: readonly { readonly reason?: string | undefined }[],
): string | undefined {
  const texts = rejections.map(({ reason }) => readRequestedChanges(reason ?? ''));
  return texts.length === 0 || texts.includes(undefined) ? undefined : texts.join('\n\n');
}
