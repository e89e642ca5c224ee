import { findPatchProblem } from '../../activities/review/read-patches.ts';
import { isOpen } from '../../policy/approval/request-state.ts';
import { labelFinality } from '../../policy/approval/request-undo.ts';
import { offersChanges } from '../../policy/review/requested-changes.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Fold, FoldIf } from '../frame/fold.tsx';
import { BackLink, Frame } from '../frame/frame.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { EarlierWorkSection } from '../record/track-record.tsx';
import { Byline } from './byline.tsx';
import { ClosedRequest } from './closed-request.tsx';
import { Deadline } from './deadline.tsx';
import { AllowAskingAgainForm, DecideForm } from './decide-form.tsx';
import { cannotDecideReasonText, mayDecide } from './decision-state.ts';
import { RequestFacts } from './facts.tsx';
import { DecisionHistory } from './history.tsx';
import { OtherCalls } from './other-calls.tsx';
import { DecidedPlan, PlanHoldNotice } from './plan-state.tsx';
import { ChangesSheet, RejectSheet } from './reject-sheets.tsx';
import { RequestBody } from './request-body.tsx';
import type { RequestProps } from './request-props.ts';
import { TechnicalDetails } from './request-sections.tsx';
import { findAgentNamedInRequest, findAuthor, markVotes, requestPath, summarizeRequest } from './request-summary.ts';
import { RequestHeading, RequestTitle } from './request-title.tsx';
import type { RequestPlace, ShownItem } from './requests.tsx';
import { countFailures, RunNotices } from './run-context.tsx';
import { markSeenDuplicates } from './seen-duplicates.ts';
import { Warnings } from './warnings.tsx';

/** Shows one request, with warnings first and the decision always in reach. */
export function RequestPage(props: RequestProps): Html {
  const { viewer, item, state, earlier, run, session, place, paused, mayAskAgain, notice, entered } = props;
  const { patches = [], plan, standing, progress, unticked, job, setting, earlierCalls, warnings, error } = props;
  // A plan says for each step whether it can be undone.
  const summary = summarizeRequest(plan === undefined ? item : { ...item, irreversible: false });
  const { clock } = viewer;
  const isMine = mayDecide(item, viewer);
  const agent = findAgentNamedInRequest(item);
  const takesComments = isMine && item.review?.mayRequestChanges === true;
  const isHeld = paused !== undefined && ['pending', 'approved'].includes(state.draft?.status ?? '');
  const isPlanHeld = isOpen(item) && standing?.hold !== undefined;
  const author = findAuthor(state);
  const { requestId } = item;
  const isSessionFolded = earlierCalls !== undefined && earlierCalls.events.length > 0;
  return (
    <Frame
      title={summary.sentence}
      place="Inbox"
      viewer={viewer}
      top={<RequestNavigation place={place} total={viewer.counts.requests} back={viewer.searchPath} />}
      notice={notice}
    >
      <article
        class="request"
        data-address={requestPath(item.requestId)}
        data-version={`${item.digest} ${isMine} ${markSeenDuplicates(warnings)} ${countFailures(job)}`}
        data-votes={markVotes(item)}
        data-deadline={item.deadline}
        data-comments={takesComments ? item.requestId : undefined}
      >
        <header class="request-head">
          <h1>
            <RequestHeading item={item} />
          </h1>
          <p class="byline">
            {isOpen(item) && item.priority === 'P0' && <span class="badge badge-final">Critical</span>}{' '}
            {isOpen(item) && summary.undo?.possible === 'no' && (
              <span class="badge badge-final">{labelFinality(summary.undo)}</span>
            )}{' '}
            <Byline item={item} author={author} run={run} clock={clock} />{' '}
            {summary.effect !== undefined && <>{escapeMisleadingCharacters(summary.effect)}.</>}
          </p>
          {job !== undefined && <RunNotices job={job} />}
          <Warnings item={item} warnings={warnings} />
          {item.mayRequestChanges === false && warnings.length === 0 && (
            <p class="warnings">The agent has made this call more than once. Check below whether a copy has run.</p>
          )}
          <div hidden={!isHeld && !isPlanHeld}>
            {isPlanHeld && <PlanHoldNotice standing={standing} runId={item.runId} viewer={viewer} />}
            {isHeld && (
              <p class="warnings">This won't run until an operator resumes {escapeMisleadingCharacters(paused)}.</p>
            )}
          </div>
          {item.undelivered !== undefined && (
            <Fold label="Not every approver could be notified">{escapeMisleadingCharacters(item.undelivered)}</Fold>
          )}
          {!isOpen(item) &&
            (standing === undefined ? (
              <ClosedRequest {...props} />
            ) : (
              <DecidedPlan {...{ standing, progress, viewer }} runId={item.runId} />
            ))}
        </header>
        <RequestBody {...props} title={summary.sentence} isMine={isMine} />
        <div class="request-more">
          {session !== undefined && !isSessionFolded && (
            <OtherCalls {...{ session, requestId, clock }} isFolded={false} />
          )}
          {agent !== undefined && earlier !== undefined && (
            <FoldIf when={job !== undefined} label="About the agent">
              <EarlierWorkSection agent={agent} earlier={earlier} clock={clock} />
            </FoldIf>
          )}
          <DecisionHistory {...props} />
          <div>
            {session !== undefined && isSessionFolded && <OtherCalls {...{ session, requestId, clock }} isFolded />}
            <TechnicalDetails item={item} advice={state.draft?.call?.warning} />
          </div>
        </div>
        <div class="request-side">
          <RequestFacts {...{ item, state, standing, summary, viewer }} />
          {isMine ? (
            <DecideForm
              item={item}
              state={state}
              plan={plan && { steps: plan.steps, skip: unticked }}
              setting={setting}
              summary={summary}
              viewer={viewer}
              entered={entered}
              error={error}
              warnings={warnings}
              paused={paused}
              isUnreadable={findPatchProblem(patches) !== undefined}
              hasSessionEnded={session?.endedAt !== undefined}
            />
          ) : (
            <CannotDecideNotice {...{ item, state, standing, viewer }} next={place.upNext[0]} />
          )}
          {mayAskAgain && <AllowAskingAgainForm item={item} viewer={viewer} hasRunEnded={props.hasRunEnded === true} />}
          <UpNext items={place.upNext} clock={clock} />
        </div>
      </article>
      {isMine && <RejectSheet {...{ item, state, viewer, entered }} stepNotice={job?.stepNotice} />}
      {isMine && offersChanges(item) && <ChangesSheet {...{ item, viewer, entered }} stepNotice={job?.stepNotice} />}
    </Frame>
  );
}

function RequestNavigation({
  place: { position, previous, next },
  total,
  back = '/inbox',
}: {
  place: RequestPlace;
  total: number;
  back: string | undefined;
}): Html {
  return (
    <>
      <BackLink href={back}>Inbox</BackLink>
      {position !== undefined && (
        <span>
          {position.toLocaleString('en')} of {total.toLocaleString('en')}
        </span>
      )}
      {previous !== undefined && (
        <a class="top-button" href={requestPath(previous)} aria-label="Previous request" data-key="k">
          <Icon name="up" />
        </a>
      )}
      {next !== undefined && (
        <a class="top-button" href={requestPath(next)} aria-label="Next request" data-key="j">
          <Icon name="down" />
        </a>
      )}
    </>
  );
}

/** Replaces the buttons if the viewer cannot decide, and shows the reason. */
function CannotDecideNotice({
  item,
  state,
  standing,
  viewer,
  next,
}: Pick<RequestProps, 'item' | 'state' | 'standing' | 'viewer'> & { next: ShownItem | undefined }): Html {
  const { endedAtMs } = state.question?.approval ?? {};
  const decidedAt = endedAtMs === undefined ? undefined : new Date(endedAtMs).toISOString();
  // On a phone, this bar stays in sight when the top of the page has scrolled away.
  const hasMovedOn = item.status === 'approved' && standing !== undefined && standing.state !== 'approved';
  return (
    <div class="decide">
      <div class="decision-bar">
        <p class="bar-line" aria-live="polite">
          {escapeMisleadingCharacters(cannotDecideReasonText(item, decidedAt, viewer))}
          {hasMovedOn && ` Now: ${standing.label.toLowerCase()}.`}
        </p>
        {next !== undefined && (
          <p class="buttons">
            <a class="button" href={requestPath(next.requestId)}>
              Next request
            </a>
          </p>
        )}
      </div>
    </div>
  );
}

function UpNext({ items, clock }: { items: readonly ShownItem[]; clock: Clock }): Html {
  if (items.length === 0) return <></>;
  return (
    <aside class="up-next small">
      <h2>Up next</h2>
      <ul>
        {items.map((item) => (
          <li>
            <a href={requestPath(item.requestId)}>
              <RequestTitle item={item} /> <Deadline {...item} clock={clock} />
            </a>
          </li>
        ))}
      </ul>
    </aside>
  );
}
