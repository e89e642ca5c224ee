import { toInboxRow } from '../../contract/approval/inbox-row.ts';
import type { RunName } from '../../policy/display-names.ts';
import type { DecidedRequest } from '../../store/approval/request-pages.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { decisionSourceText, getRequestOutcome } from '../record/outcome.ts';
import { requestPath } from './request-summary.ts';
import { RequestTitle } from './request-title.tsx';
import type { FoundRequest } from './requests.tsx';
import { Result } from './result.tsx';
import { Age, Origin, TaskLine } from './row.tsx';

/** A closed request, and when it was closed. */
export type Decided = FoundRequest & Pick<DecidedRequest, 'decidedAt'>;

/** Shows who decided, when, and the result. */
export function DecidedRow({
  decided,
  run,
  clock,
}: {
  decided: Decided;
  run: RunName | undefined;
  clock: Clock;
}): Html {
  const { item, state, decidedAt } = decided;
  const by = decisionSourceText(state);
  return (
    <li class="row request-row">
      <ResultIcon kind={getRequestOutcome(state).group} />
      <p class="row-title">
        <a href={requestPath(item.requestId)}>
          <RequestTitle item={item} />
        </a>
      </p>
      <p class="row-notes small">
        <Origin row={toInboxRow(item)} run={run} />
      </p>
      <Age since={decidedAt} clock={clock} />
      <TaskLine run={run} title={item.title} />
      <p class="row-result small">
        <Result state={state} hasIcon={false} />
        {by !== '' && item.status !== 'rejected' && <> · by {escapeMisleadingCharacters(by)}</>}
      </p>
    </li>
  );
}
