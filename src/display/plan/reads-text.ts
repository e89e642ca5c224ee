import type { ShownChange, ShownRead, ShownReads, ShownRecheck } from '../../contract/agent/shown-reads.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { countText } from '../../values/count-text.ts';

export const READS_HEADING = 'What the agent read';
export const CHANGES_HEADING = 'What had changed when the last plan was withdrawn';
export const RESTRICTED_CHANGES = "Only the plan's approvers, owners and operators can see what had changed.";

const MAX_LABEL_INPUT = 120;

const NOT_KEPT = {
  size: "The answer wasn't kept, because the plan's reads were too large.",
  server: "The answer wasn't kept, because Mandate is set not to keep this server's results.",
};

/** What is still open belongs to the plan's standing. */
const RECHECK_ENDINGS: Partial<Record<ShownRecheck['outcome'], string>> = {
  kept: 'The agent kept the plan.',
  withdrawn: 'The plan was withdrawn, and none of its steps ran.',
};

/** Says what the reads are worth, or why they aren't shown. */
export function introduceReads({ access, count, areRepeated, onlyIfDelayed }: ShownReads): string {
  if (access === 'erased') return 'Retention has erased any reads of the agent, and their differences.';
  if (count === 0)
    return `The agent read nothing through Mandate for this plan${areRepeated ? ', so there is nothing to repeat before step 1' : ''}.`;
  const reads = countText(count, 'read');
  const them = count === 1 ? 'it' : 'them';
  return [
    access === 'shown'
      ? `The agent chose ${count === 1 ? 'this read' : `these ${reads}`} itself, so it may have missed something.`
      : `The agent made ${reads}, which only the plan's approvers, owners and operators can see.`,
    onlyIfDelayed
      ? `The plan was allowed by the rules, so Mandate only repeats ${them} before step 1 after a pause, or if five minutes have passed since the last read.`
      : describeRepetition(areRepeated, them),
  ].join(' ');
}

function describeRepetition(areRepeated: boolean, them: string): string {
  return areRepeated
    ? `Mandate repeats ${them} before step 1. If an answer has changed, the agent has to confirm that the plan is still right, or it doesn't run. That's a second look, not a guarantee.`
    : `Mandate doesn't repeat ${them} before step 1, so the data may have changed since.`;
}

/** Returns one escaped line, in which long arguments are cut. */
export function labelCall({ tool, input = {} }: ShownRead | ShownChange): string {
  const values = Object.entries(input).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
  const text = truncateWithEllipsis(values.join(', '), MAX_LABEL_INPUT);
  return escapeControls(text === '' ? tool : `${tool} (${text})`);
}

/** Returns whether the label has cut the arguments. */
export function hasLongInput(call: ShownRead | ShownChange): boolean {
  return labelCall(call).endsWith('…)');
}

export function labelRead(read: ShownRead): string {
  const marks = [
    read.outcome !== 'read' && read.outcome,
    read.notKept !== undefined && 'not kept',
    read.count > 1 && `${read.count} times`,
  ];
  return [labelCall(read), ...marks.filter(Boolean)].join(' · ');
}

/** Says what is missing from a read. */
export function explainGaps({ input, notKept }: ShownRead): string[] {
  return [
    ...(input === undefined ? ["The arguments weren't kept, because they were too large."] : []),
    ...(notKept === undefined ? [] : [NOT_KEPT[notKept]]),
  ];
}

export function describeRecheck({ outcome, summary, reads }: ShownRecheck): string {
  // The stored sentence is in the present tense, although the plan may have ended since.
  if (outcome === 'started')
    return `Mandate began to repeat the agent's ${reads === 1 ? 'only read' : `${reads} reads`}.`;
  return [escapeControls(summary), RECHECK_ENDINGS[outcome]].filter(Boolean).join(' ');
}

/** Escapes control characters and marks that reorder text, but keeps line breaks and tabs. */
export function escapeLines(text: string): string {
  return text.replaceAll('\r\n', '\n').replaceAll(/[^\n\t]+/g, escapeControls);
}

/** Formats a read or a difference in full. Its own text is indented, so that it can't pass for another one. */
export function formatInFull(call: ShownRead | ShownChange): string {
  const isRead = 'outcome' in call;
  const lines = [
    ...(hasLongInput(call) ? [`Arguments: ${JSON.stringify(call.input)}`] : []),
    ...(isRead ? explainGaps(call) : []),
    ...(call.text === undefined ? [] : [call.text]),
  ];
  const body = escapeLines(lines.join('\n')).replaceAll('\n', '\n  ');
  return `${isRead ? labelRead(call) : labelCall(call)}\n  ${body}`;
}
