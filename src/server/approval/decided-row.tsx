import type { DecidedRequest } from '../../store/approval/request-pages.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { decisionSourceText, getRequestOutcome } from '../record/outcome.ts';
import { requestPath, summarizeRequest } from './request-summary.ts';
import type { FoundRequest } from './requests.tsx';
import { Result } from './result.tsx';

/** A closed request, and when it was closed. */
export type Decided = FoundRequest & Pick<DecidedRequest, 'decidedAt'>;

/** Shows who decided, when, and the result. */
export function DecidedRow({ decided, clock }: { decided: Decided; clock: Clock }): Html {
  const { item, state, decidedAt } = decided;
  const by = decisionSourceText(state);
  return (
    <li class="row">
      <ResultIcon kind={getRequestOutcome(state).group} />
      <p class="row-title">
        <a href={requestPath(item.requestId)}>{escapeMisleadingCharacters(summarizeRequest(item).sentence)}</a>
      </p>
      <p class="row-meta small">
        <span>{by === '' ? '' : escapeMisleadingCharacters(by)}</span>
      </p>
      <time class="deadline" datetime={decidedAt}>
        {clock.formatDateTime(decidedAt)}
      </time>
      <p class="row-result small">
        <Result state={state} hasIcon={false} />
      </p>
    </li>
  );
}
