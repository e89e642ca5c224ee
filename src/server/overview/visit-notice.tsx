import type { PropsWithChildren } from 'hono/jsx';
import type { ShownCall } from '../../contract/call/shown-call.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import { STATUS_LABELS } from '../../policy/dispatch/status-text.ts';
import { LOOK_BACK_DAYS, type NewsPeriod } from '../../policy/visit.ts';
import type { ListedRequest } from '../../store/approval/request-table.ts';
import type { SomeRequests, VisitNews } from '../../store/approval/visits.ts';
import { inboxPath } from '../approval/inbox-filters.tsx';
import { requestPath } from '../approval/request-summary.ts';
import { RequestTitle } from '../approval/request-title.tsx';
import { RequestOrigin } from '../approval/row.tsx';
import { CallTitle } from '../frame/call-name.tsx';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Viewer } from '../frame/frame.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { ResultIcon, type ResultKind } from '../frame/result.tsx';
import { getRequestOutcome, type ShownOutcome } from '../record/outcome.ts';
import type { CallsById } from '../record/recorded-calls.ts';

interface NoticeProps {
  readonly viewer: Viewer;
  readonly news: VisitNews;
  readonly calls: CallsById;
  readonly period: NewsPeriod;
  /** Whether the viewer has no earlier visit. */
  readonly isFirst: boolean;
  /** The page that shows the notice. */
  readonly back: string;
}

/** Tells a person what expired while they were away, and whether what they approved has run. */
export function VisitNotice({ viewer, news, calls, period, isFirst, back }: NoticeProps): Html {
  const { expired, approvedByTimeout, notRun, isNotRunPartial, run } = news;
  const { clock, person } = viewer;
  if (expired.count + approvedByTimeout.count + notRun.count + run === 0) return <></>;
  const when = isFirst ? `in the last ${LOOK_BACK_DAYS} days` : 'since your last visit';
  const missed = inboxPath({ tab: 'decided', missed: period.missedSince });
  const decided = inboxPath({ tab: 'decided', person });
  // On a phone, the lists would push the open requests off the screen.
  const shared = { clock, calls, isOpen: viewer.counts.requests === 0 };
  const hasUnknown = notRun.listed.some(({ row }) => row.outcome === 'unknown');
  return (
    <section class="visit" aria-label="While you were away">
      <div>
        <NewsList {...shared} kind="expired" requests={expired} all={missed} hasResults={false}>
          {formatCount(expired.count)} expired {when}
        </NewsList>
        <NewsList {...shared} kind="open" requests={approvedByTimeout} all={missed}>
          {formatCount(approvedByTimeout.count)} approved automatically at the deadline
        </NewsList>
        <NewsList {...shared} kind="unknown" requests={notRun} all={decided}>
          {isNotRunPartial && 'At least '}
          {formatCount(notRun.count)} of your approvals{' '}
          {hasUnknown ? 'may not have' : `${conjugateHave(notRun.count)} not`} run
        </NewsList>
        {run > 0 && (
          <p class="visit-line">
            <ResultIcon kind="done" />
            <a href={decided}>
              {formatCount(run)} of your approvals {conjugateHave(run)} run{' '}
              {isFirst ? when : `since ${clock.formatDateTime(period.endedSince)}`}
            </a>
          </p>
        )}
      </div>
      <form method="post" action="/inbox/dismiss">
        <input type="hidden" name="form" value={viewer.formToken} />
        <input type="hidden" name="back" value={back} />
        <input type="hidden" name="shownAt" value={clock.nowMs} />
        <button class="visit-dismiss" aria-label="Dismiss" title="Dismiss">
          <Icon name="close" />
        </button>
      </form>
    </section>
  );
}

interface ListProps {
  readonly kind: ResultKind;
  readonly requests: SomeRequests;
  readonly calls: CallsById;
  /** The page that lists all of them. */
  readonly all: string;
  readonly clock: Clock;
  readonly isOpen: boolean;
  readonly hasResults?: boolean;
}

function NewsList(props: PropsWithChildren<ListProps>): Html {
  const { kind, requests, calls, all, clock, isOpen, hasResults = true, children } = props;
  const more = requests.count - requests.listed.length;
  if (requests.count === 0) return <></>;
  return (
    <details open={isOpen}>
      <summary class="visit-line">
        <ResultIcon kind={kind} />
        <span>
          {children} <Icon name="right" tone="arrow" />
        </span>
      </summary>
      <ul>
        {requests.listed.map((request) => (
          <NewsRow request={request} call={calls.get(request.row.requestId)} clock={clock} hasResult={hasResults} />
        ))}
        {more > 0 && (
          <li>
            <a href={all}>{formatCount(more)} more</a>
          </li>
        )}
      </ul>
    </details>
  );
}

interface RowProps {
  readonly request: ListedRequest;
  readonly call: ShownCall | undefined;
  readonly clock: Clock;
  readonly hasResult: boolean;
}

function NewsRow({ request, call, clock, hasResult }: RowProps): Html {
  const { row, state } = request;
  const { group, text } = describeOutcome(request, clock.nowMs);
  const unlinked = call === undefined ? escapeMisleadingCharacters(row.title) : <CallTitle call={call} />;
  return (
    <li>
      {state.question === undefined ? (
        // The action of a standing approval has no page.
        unlinked
      ) : (
        <a href={requestPath(row.requestId)}>
          <RequestTitle item={{ ...toInboxItem(state, state.question), call }} />
        </a>
      )}
      <p class="small">
        {hasResult && (
          <>
            <b class={`verdict is-${group}`}>{text}</b> ·{' '}
          </>
        )}
        <RequestOrigin row={row} /> · {clock.formatDateTime(row.time)}
      </p>
    </li>
  );
}

function describeOutcome({ row, state }: ListedRequest, nowMs: number): ShownOutcome {
  const { draft } = state;
  if (row.outcome === 'unknown') return { group: 'unknown', text: STATUS_LABELS.needs_reconciliation };
  const keptApproval = draft?.call?.isInterrupted && !draft.call.isWithdrawnByAgent;
  const hasLapsed = keptApproval ? draft.expiresAtMs <= nowMs : draft?.status === 'expired';
  return hasLapsed ? { group: 'expired', text: 'Expired unused' } : getRequestOutcome(state);
}

function formatCount(count: number): string {
  return count.toLocaleString('en');
}

function conjugateHave(count: number): string {
  return count === 1 ? 'has' : 'have';
}
