// The words of a transcript, for the web UI and the terminal. Every result is one escaped line.
import type { ModelTokens } from '../../contract/agent/model-cost.ts';
import type { TranscriptCall, TranscriptEntry, TranscriptResult } from '../../contract/agent/transcript.ts';
import { countText } from '../../values/count-text.ts';
import { escapeControls } from '../../values/plain-text.ts';

export const WITHHELD_TRANSCRIPT = "Only a plan's approvers, owners and operators can see its transcript.";
export const ERASED_TRANSCRIPT = "Retention has erased this run's transcript.";

export const OUTCOME_LABELS: Readonly<Record<TranscriptResult['outcome'], string>> = {
  completed: 'Done',
  planned: 'Planned',
  refused: 'Refused',
  rejected: 'Rejected',
  expired: 'Expired',
  cancelled: 'Cancelled',
  failed: 'Failed',
  unanswered: 'Turn ended',
};

/** Only names the stage if some of the `shown` entries belong to another. */
export function nameTurn({ stage, turn }: TranscriptEntry, shown: readonly TranscriptEntry[]): string {
  const hasStages = shown.some((each) => each.stage !== stage);
  return hasStages ? `Turn ${turn} of stage “${escapeControls(stage)}”` : `Turn ${turn}`;
}

export function isSameTurn(entry: TranscriptEntry, other: TranscriptEntry | undefined): boolean {
  return entry.stage === other?.stage && entry.turn === other.turn;
}

export function labelEntry(entry: TranscriptEntry): string {
  switch (entry.type) {
    case 'prompt':
      return entry.role === 'system' ? 'System message' : 'Prompt';
    case 'reply':
    case 'failure': {
      const figures = [`${(entry.ms / 1_000).toFixed(1)} s`, entry.tokens && formatCallTokens(entry.tokens)];
      const subject = `${entry.type === 'reply' ? 'Reply' : 'No usable reply'} from ${escapeControls(entry.model)}`;
      return [subject, ...figures.filter(Boolean)].join(' · ');
    }
    case 'result':
      return labelNumberedCall({ number: entry.call, name: entry.name });
    case 'full':
      return 'The rest of this turn was too long to keep.';
  }
}

export function labelNumberedCall({ number, name }: Pick<TranscriptCall, 'number' | 'name'>): string {
  return `Call ${number}: ${escapeControls(name)}`;
}

export function formatArguments({ input }: TranscriptCall): string {
  if (input === null) return '(no valid JSON object)';
  return escapeControls(typeof input === 'string' ? input : JSON.stringify(input));
}

/** Says what an entry lacks, and what followed from it. */
export function listNotes(entry: TranscriptEntry): string[] {
  if (entry.type === 'full') return [];
  const isReply = entry.type === 'reply';
  const notes = [
    entry.type === 'prompt' && entry.tools && `Tools: ${escapeControls(entry.tools.join(', '))}`,
    isReply &&
      entry.replacesPrevious &&
      'The previous reply was lost before the agent got it, so none of its calls were made.',
    isReply && entry.calls.length === 0 && entry.text.trim() === '' && 'The reply was empty.',
    entry.type === 'failure' && entry.isTemporary && "Mandate retries the call, and doesn't list this failure again.",
    entry.type === 'result' && entry.outcome === 'unanswered' && 'The turn ended, so the model got no result.',
    entry.type === 'result' && entry.isNotKept && "The result wasn't kept, because a server has keepResults: false.",
    entry.isShortened && 'The transcript only keeps a part of this.',
  ];
  return notes.filter((note) => typeof note === 'string');
}

function formatCallTokens({ input, cacheRead, output }: ModelTokens): string {
  const cached = cacheRead === 0 ? '' : ` (${cacheRead.toLocaleString('en')} cached)`;
  return `${countText(input, 'input token')}${cached}, ${countText(output, 'output token')}`;
}
