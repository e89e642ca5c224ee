import type { Clock } from './clock.ts';
import type { Html } from './icon.tsx';

/** Ends a row with the age of an event. `label` starts its tooltip, such as `Last active`. */
export function RowAge({ label, at, clock }: { label: string; at: string; clock: Clock }): Html {
  return (
    <time class="deadline" datetime={at} title={`${label} ${clock.formatDateTime(at)}`}>
      {clock.formatAge(at)}
    </time>
  );
}
