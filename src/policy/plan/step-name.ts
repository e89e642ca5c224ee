import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';

const MAX_REASON = 160;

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
