import type { RunState, RunWait } from '../../contract/run/run.ts';
import { explainWait, type RunStanding } from '../../display/run/standing.ts';
import { mayStillDecide } from '../../policy/approval/request-state.ts';
import { describeAwaited, toDecisionWait } from '../../policy/run/waits.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { Deadline } from '../approval/deadline.tsx';
import { countApprovals, requestPath, summarizeRequest } from '../approval/request-summary.ts';
import type { ShownItem } from '../approval/requests.tsx';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import { mayReconcile, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { endWithReason } from '../frame/message.tsx';
import { TellOperator } from './unknown-calls.tsx';

interface NoticeProps {
  readonly run: RunState;
  readonly standing: RunStanding;
  /** The titles of its actions, by ID. */
  readonly titles: ReadonlyMap<string, string>;
  readonly viewer: Viewer;
}

/** Says what holds up an open run, apart from its requests. */
export function HoldNotices(props: NoticeProps): Html {
  return (
    <>
      <ReasonNotice {...props} />
      <UnknownOutcomesNotice {...props} />
    </>
  );
}

function ReasonNotice({ run: { pause, endedAt }, standing, viewer }: NoticeProps): Html {
  const { condition, reason, wait } = standing;
  if (pause !== undefined)
    return (
      <section class="notice">
        <p>
          <b>Paused by {escapeNonAscii(pause.by)}</b> ({viewer.clock.formatDateTime(pause.since)})
          {endWithReason(pause.reason)}
        </p>
      </section>
    );
  const hasOwnNotice = endedAt !== undefined || condition === 'needs_operator' || wait?.cause === 'decision';
  if (reason === undefined || hasOwnNotice) return <></>;
  return (
    <section class="notice">
      <p>
        <b>{escapeMisleadingCharacters(ensureEndPunctuation(reason))}</b>{' '}
        {condition === 'ending' && 'Actions that have already started will finish first.'}
        {condition === 'held' && <a href="/stop">View the stop</a>}
        <ActionLink wait={wait} />
      </p>
    </section>
  );
}

function UnknownOutcomesNotice({ standing: { toCheck }, titles, viewer }: NoticeProps): Html {
  if (toCheck.length === 0) return <></>;
  const mayRecord = toCheck.some(({ requestId }) => mayReconcile(viewer, requestId));
  return (
    <section class="notice">
      <div>
        {toCheck.map((wait) => (
          <p>
            <b>{escapeMisleadingCharacters(explainWait(wait, titles))}.</b> <ActionLink wait={wait} />
          </p>
        ))}
        {!mayRecord && <TellOperator viewer={viewer} />}
      </div>
      {mayRecord && (
        <a class="button button-primary" href="/unknown">
          {toCheck.length === 1 ? 'Record the outcome' : 'Record the outcomes'}
        </a>
      )}
    </section>
  );
}

function ActionLink({ wait }: { wait: RunWait | undefined }): Html {
  return wait?.requestId === undefined ? <></> : <a href={requestPath(wait.requestId)}>View the action</a>;
}

interface DecisionProps {
  readonly item: ShownItem;
  /** Such as `This run`. */
  readonly subject: string;
  readonly clock: Clock;
}

export function DecisionNotice({ item, subject, clock }: DecisionProps): Html {
  const { given, total } = countApprovals(item);
  const awaited = describeAwaited(toDecisionWait(item.approvers.filter((person) => mayStillDecide(person, item))));
  return (
    <section class="notice">
      <p>
        <b>
          {subject} needs {escapeNonAscii(awaited)}:
        </b>{' '}
        {escapeMisleadingCharacters(ensureEndPunctuation(summarizeRequest(item).sentence))}{' '}
        {total > 1 && `It has ${given} of ${total} approvals. `}
        <Deadline {...item} clock={clock} />
      </p>
      <a class="button button-primary" href={requestPath(item.requestId)}>
        Open the request
      </a>
    </section>
  );
}
