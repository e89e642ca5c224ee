import type { UnusedApproval, UnusedApprovals } from '../../contract/call/unused-approval.ts';
import { explainUnused, UNUSED_REMEDY } from '../../policy/call/unused-approval.ts';
import { countText } from '../../policy/review/phrases.ts';
import { requestPath } from '../approval/request-summary.ts';
import { formatRoughDuration, type Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';

interface UnusedProps {
  readonly unused: UnusedApprovals;
  readonly clock: Clock;
  /** How many are listed. A link leads to the page that lists more. */
  readonly limit?: number;
}

/** Shows the approved calls that no program has run for ten minutes, each with its cause. */
export function UnusedApprovalsAlarm({ unused: { count, oldest }, clock, limit = Infinity }: UnusedProps): Html {
  if (count === 0) return <></>;
  const shown = oldest.slice(0, limit);
  const more = `${(count - shown.length).toLocaleString('en')} more`;
  return (
    <section class="health-line is-unknown unused-approvals" aria-label="Unused approvals">
      <Icon name="alert" says="Alarm:" tone="result is-unknown" />
      <div>
        <b>
          {countText(count, 'approved call')} {count === 1 ? 'has' : 'have'} not run.
        </b>
        <ul>
          {shown.map((each) => (
            <UnusedRow unused={each} clock={clock} />
          ))}
          {count > shown.length && <li>{shown.length < oldest.length ? <a href="/status">{more}</a> : more}</li>}
        </ul>
        <p class="small">{UNUSED_REMEDY}</p>
      </div>
    </section>
  );
}

function UnusedRow({ unused, clock }: { readonly unused: UnusedApproval; readonly clock: Clock }): Html {
  const title = escapeMisleadingCharacters(unused.title);
  const age = formatRoughDuration(clock.nowMs - Date.parse(unused.since));
  return (
    <li>
      {unused.isAsked ? <a href={requestPath(unused.actionId)}>{title}</a> : title}
      <p class="small">
        {escapeNonAscii(unused.agent)} · {age} · {escapeMisleadingCharacters(explainUnused(unused))}
      </p>
    </li>
  );
}
