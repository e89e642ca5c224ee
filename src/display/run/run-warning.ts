import type { RunWarning } from '../../contract/run/run.ts';
import { nameToolInWords } from '../../values/label.ts';

const LABELS: Partial<Record<RunWarning['code'], string>> = {
  action_failed: 'Failed',
  action_not_run: 'Not done',
  action_withheld: 'Withheld',
  action_unfinished: 'Not confirmed',
  action_left_undone: 'Still not done since the earlier run',
  action_repeated: 'May have run twice',
};

/** Returns a warning without IDs, such as `Failed: Revoke Jonas's access`. A refused or pruned action has no title. */
export function summarizeWarning({ code, kind, text }: RunWarning, title: string | undefined): string {
  const label = LABELS[code];
  if (label === undefined) return text;
  return `${label}: ${title ?? (kind === undefined ? 'an action' : nameToolInWords(kind))}`;
}
