import { isWarningFlag, summarizePlan, type FlaggedSteps } from '../../policy/plan/summary.ts';
import { IRREVERSIBLE_MARK, type ShownPlan } from '../../rules/display/show-plan.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';

interface SummaryProps extends Pick<ShownPlan, 'steps' | 'skip'> {
  /** Whether to name the steps that need a closer look. They link to the list. */
  readonly hasFlags: boolean;
}

/** Shows what the ticked steps add up to. A script loads it again whenever a tick changes. */
export function PlanSummary({ steps, skip, hasFlags }: SummaryProps): Html {
  const { kinds, flags, undoNote, dependencyNotes } = summarizePlan(steps, skip);
  return (
    <ul class="plan-summary">
      {kinds.map(({ count, undoMark, totals }) => (
        <li>
          <b>{escapeMisleadingCharacters(count)}</b>{' '}
          {undoMark !== undefined && (
            <span class={undoMark === IRREVERSIBLE_MARK ? 'badge badge-final' : 'badge'}>{undoMark}</span>
          )}
          {totals.map((total) => (
            <p>{escapeMisleadingCharacters(total)}</p>
          ))}
        </li>
      ))}
      {undoNote !== undefined && <li class="plan-flag">{escapeMisleadingCharacters(undoNote)}</li>}
      {hasFlags && flags.map((flag) => <Flag {...flag} />)}
      {hasFlags && dependencyNotes.map((note) => <li class="plan-flag danger">{escapeMisleadingCharacters(note)}</li>)}
    </ul>
  );
}

function Flag({ label, names }: FlaggedSteps): Html {
  const needsAttention = isWarningFlag(label) || label === IRREVERSIBLE_MARK;
  return (
    <li class="plan-flag">
      <b class={needsAttention ? 'danger' : undefined}>{escapeMisleadingCharacters(label)}:</b>{' '}
      {names.map(({ number, text }, index) => (
        <>
          {index > 0 && '; '}
          <a href={`#step-${number}`}>{escapeMisleadingCharacters(text)}</a>
        </>
      ))}
    </li>
  );
}
