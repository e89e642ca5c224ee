import type { Clock } from '../frame/clock.ts';
import type { Html } from '../frame/icon.tsx';

const HOUR_MS = 3_600_000;

export function isDueSoon(deadline: string, clock: Clock): boolean {
  return Date.parse(deadline) - clock.nowMs < HOUR_MS;
}

/** Shows the deadline, and a countdown in the last hour. */
export function Deadline({ deadline, clock }: { deadline: string; clock: Clock }): Html {
  const left = Date.parse(deadline) - clock.nowMs;
  if (left < 0) {
    return (
      <time class="deadline deadline-over" datetime={deadline}>
        {clock.formatDistance(deadline)} overdue
      </time>
    );
  }
  return (
    <time class="deadline" datetime={deadline} data-counts={left < HOUR_MS ? '' : undefined}>
      Due {left < HOUR_MS ? `in ${clock.formatDistance(deadline)}` : clock.formatDateTime(deadline)}
    </time>
  );
}
