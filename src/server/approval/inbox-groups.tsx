import type { InboxItem } from '../../contract/approval/request.ts';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Viewer } from '../frame/frame.tsx';
import { Icon } from '../frame/icon.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultBadge, ResultIcon } from '../frame/result.tsx';
import { BatchDecisionForm } from './batch.tsx';
import { Deadline } from './deadline.tsx';
import { getKindIcon, isIrreversible, countMissingApprovals, requestPath } from './request-summary.ts';
import { groupSimilar } from './similar-requests.ts';

interface GroupsProps {
  readonly rows: readonly InboxRow[];
  readonly pipelines: ReadonlyMap<string, string>;
  readonly alike: ReadonlyMap<string, InboxItem>;
  readonly viewer: Viewer;
  /** Whether the page has all requests, so that they can be counted. */
  readonly isComplete: boolean;
}

const GROUPS = ['Waiting now', 'Critical', 'Overdue', 'Within the hour', 'Today', 'Later'] as const;
const HOUR_MS = 3_600_000;

function getGroup({ priority, deadline, overdue, waitsUntil }: InboxRow, clock: Clock): (typeof GROUPS)[number] {
  if (waitsUntil !== undefined) return 'Waiting now';
  // The first in the order of the inbox, whatever their deadlines.
  if (priority === 'P0') return 'Critical';
  if (overdue || Date.parse(deadline) <= clock.nowMs) return 'Overdue';
  if (Date.parse(deadline) - clock.nowMs < HOUR_MS) return 'Within the hour';
  return clock.isToday(deadline) ? 'Today' : 'Later';
}

/**
 * Shows open requests: those that an agent waits for, the critical ones, then the others grouped by deadline. Similar
 * ones can be decided together.
 */
export function InboxGroups({ rows, pipelines, alike, viewer, isComplete }: GroupsProps): Html {
  const { clock } = viewer;
  return (
    <>
      {GROUPS.map((name) => ({ name, members: rows.filter((row) => getGroup(row, clock) === name) }))
        .filter(({ members }) => members.length > 0)
        .map(({ name, members }) => (
          <section class="group">
            <h2>
              {name} {isComplete && <span class="count">{members.length}</span>}
            </h2>
            <ul class="rows">
              {groupSimilar(members).map((similar) => {
                const items = similar.flatMap(({ requestId }) => alike.get(requestId) ?? []);
                const [first] = items;
                // Each waiting call shows its own time.
                return name !== 'Waiting now' &&
                  first !== undefined &&
                  items.length > 1 &&
                  items.length === similar.length ? (
                  <BatchDecisionForm
                    who={formatOrigin(similar[0], pipelines)}
                    first={first}
                    items={items}
                    viewer={viewer}
                  />
                ) : (
                  similar.map((row) => <Row row={row} who={formatOrigin(row, pipelines)} clock={clock} />)
                );
              })}
            </ul>
          </section>
        ))}
    </>
  );
}

const ON_TIMEOUT: Readonly<Record<string, string>> = {
  approve: 'Approves on timeout',
  suspend: 'Stays open',
  cancelRun: 'Timeout ends run',
};

function formatOrigin(row: InboxRow | undefined, pipelines: ReadonlyMap<string, string>): string {
  const { agent, requester = '', runId = '', repository } = row ?? {};
  return [repository, agent ?? requester, pipelines.get(runId)].filter((each) => each !== undefined).join(', ');
}

function Row({ row, who, clock }: { row: InboxRow; who: string; clock: Clock }): Html {
  const { requestId, title, summary, kind, priority, warning } = row;
  const onTimeout = row.onTimeout === 'cancelRun' && row.runId === undefined ? 'reject' : row.onTimeout;
  return (
    <li class="row">
      <Icon name={getKindIcon(kind)} />
      <p class="row-title">
        <a href={requestPath(requestId)}>{escapeMisleadingCharacters(summary ?? title)}</a>
        {priority === 'P0' && <span class="badge badge-final">Critical</span>}{' '}
        {isIrreversible(row) && <span class="badge badge-final">Cannot be undone</span>}{' '}
        {ON_TIMEOUT[onTimeout] !== undefined && <span class="badge">{ON_TIMEOUT[onTimeout]}</span>}{' '}
        {warning !== undefined && <ResultBadge kind="unknown">Warning</ResultBadge>}
      </p>
      <p class="row-meta small">
        <span>{escapeMisleadingCharacters(who)}</span>
        <ApprovalProgress row={row} />
      </p>
      <Deadline deadline={row.waitsUntil ?? row.deadline} clock={clock} />
    </li>
  );
}

function ApprovalProgress({ row: { votes, needs } }: { row: Pick<InboxItem, 'votes' | 'needs'> }): Html {
  const approvals = votes.filter(({ verdict }) => verdict === 'approve').length;
  const total = approvals + countMissingApprovals(needs);
  if (total < 2) return <></>;
  return (
    <span class="votes">
      {Array.from({ length: Math.min(total, 5) }, (_, index) =>
        index < approvals ? <ResultIcon kind="done" /> : <Icon name="open" />,
      )}{' '}
      {approvals} of {total}
    </span>
  );
}
