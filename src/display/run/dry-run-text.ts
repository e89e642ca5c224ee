import type { DryRunPlan, DryRunRefusal } from '../../contract/run/dry-run.ts';
import { nameSteps } from '../../policy/plan/skip.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { nameToolInWords } from '../../values/label.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';

export const REFUSED_HEADING = 'Refused during planning';

// The JSON has all of it.
const MAX_PAYLOAD = 300;

const VERDICTS = [
  ['allow', 'allow'],
  ['ask', 'need approval for'],
  ['deny', 'currently deny'],
] as const;

/** Says what a real run would have done with a completed dry run's plan. */
export function describeRealRun({ needsApproval, steps }: DryRunPlan): string {
  const unasked = steps.length > 0 ? 'run these steps without approval' : 'end here';
  return `This was a dry run, so nothing ran and nobody was asked. A real run would ${needsApproval ? 'ask for approval' : unasked}.`;
}

/** Returns a sentence for each verdict that a step has. */
export function describeVerdicts({ steps }: DryRunPlan): string[] {
  return VERDICTS.flatMap(([verdict, words]) => {
    const numbers = steps.flatMap((step, index) => (step.verdict === verdict ? index + 1 : []));
    return numbers.length === 0 ? [] : `The rules ${words} ${nameSteps(numbers)}.`;
  });
}

/** The agent has written parts of this text, so escape it. */
export function describeRefusedProposal({ kind, payload, reason }: DryRunRefusal): string {
  const name = kind === undefined ? 'An action' : capitalizeFirstLetter(nameToolInWords(kind));
  const values = payload === undefined ? '' : ` ${truncateWithEllipsis(JSON.stringify(payload), MAX_PAYLOAD)}`;
  return `${name}${values}: ${ensureEndPunctuation(reason)}`;
}
