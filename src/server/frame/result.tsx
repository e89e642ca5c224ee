import type { OutcomeGroup } from '../record/outcome.ts';
import { Icon, type Html, type IconName } from './icon.tsx';

/** How a run, stage, action or call stands. `open` waits for people; `idle` is skipped, withdrawn or not started. */
export type ResultKind = OutcomeGroup | 'running';

const SHAPES: Readonly<Record<ResultKind, IconName>> = {
  done: 'yes',
  failed: 'no',
  rejected: 'ban',
  expired: 'hourglass',
  unknown: 'alert',
  open: 'clock',
  running: 'now',
  idle: 'later',
};

/** Shows the colour and shape of a result. `says` is its text for screen readers, needed if no text is beside it. */
export function ResultIcon({ kind, says }: { kind: ResultKind; says?: string | undefined }): Html {
  return <Icon name={SHAPES[kind]} tone={`result is-${kind}`} {...(says !== undefined && { says })} />;
}

/** Shows a result with a label of at most three words. */
export function ResultBadge({ kind, children }: { kind: ResultKind; children: string }): Html {
  return (
    <span class={`badge is-${kind}`}>
      {children}
      <ResultIcon kind={kind} />
    </span>
  );
}
