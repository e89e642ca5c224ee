import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';

const MAX_REASON = 160;
// What a full list and the earlier plans leave of a request, apart from the room for its explanation.
const MAX_REMOVED_BYTES = 8 * 1_024;

export const AGENT_SAYS = 'The agent says';

/** Fits the agent's sentence into a line of a list. It's redacted first, because half a credential isn't recognized. */
export function shortenReason(reason: string | undefined): string | undefined {
  return (
    truncateWithEllipsis(
      redactSecrets(reason ?? '')
        .replaceAll(/\s+/g, ' ')
        .trim(),
      MAX_REASON,
    ) || undefined
  );
}

/** Names a step where its values aren't shown. Five steps may all have the title `Execute SQL`. */
export function appendReason(text: string, { reason }: Pick<PlanStep, 'reason'>): string {
  const sentence = shortenReason(reason);
  return sentence === undefined ? text : `${text} (the agent said: “${sentence}”)`;
}

/** Names the steps that a revision has dropped. The agent's sentences must not make its request too large to open. */
export function nameRemovedSteps(steps: readonly Pick<PlanStep, 'title' | 'reason'>[]): string[] {
  const names = steps.map((step) => appendReason(step.title, step));
  return countJsonBytes(names) <= MAX_REMOVED_BYTES ? names : steps.map(({ title }) => title);
}
