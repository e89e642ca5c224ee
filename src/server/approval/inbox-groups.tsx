import type { InboxItem } from '../../contract/approval/request.ts';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import type { Clock } from '../frame/clock.ts';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { BatchDecisionForm } from './batch.tsx';
import { isDueSoon } from './deadline.tsx';
import { RequestRow } from './row.tsx';
import { batchDecisionKey, groupSimilar } from './similar-requests.ts';

interface GroupsProps {
  readonly rows: readonly InboxRow[];
  readonly pipelines: ReadonlyMap<string, string>;
  /** The requests of the rows, by id. */
  readonly items: ReadonlyMap<string, InboxItem>;
  /** Whether the viewer can decide the requests, and so similar ones together. */
  readonly mayDecide: boolean;
  readonly viewer: Viewer;
  /** Whether the page has all requests, so that they can be counted. */
  readonly isComplete: boolean;
}

const GROUPS = ['Waiting now', 'Critical', 'Overdue', 'Due within the hour', 'Due today', 'Due later'] as const;

function getGroup({ priority, deadline, overdue, waitsUntil }: InboxRow, clock: Clock): (typeof GROUPS)[number] {
  if (waitsUntil !== undefined) return 'Waiting now';
  // The first in the order of the inbox, whatever their deadlines.
  if (priority === 'P0') return 'Critical';
  if (overdue || Date.parse(deadline) <= clock.nowMs) return 'Overdue';
  if (isDueSoon(deadline, clock)) return 'Due within the hour';
  return clock.isToday(deadline) ? 'Due today' : 'Due later';
}

/**
 * Shows open requests: those that an agent waits for, the critical ones, then the others grouped by deadline. Similar
 * ones can be decided together.
 */
export function InboxGroups({ rows, pipelines, items, mayDecide, viewer, isComplete }: GroupsProps): Html {
  const { clock } = viewer;
  const mayJoinBatch = ({ requestId }: InboxRow): boolean => {
    const item = items.get(requestId);
    return item !== undefined && batchDecisionKey(item) !== undefined;
  };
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
              {listEntries(
                members,
                (similar) => mayDecide && name !== 'Waiting now' && similar.every(mayJoinBatch),
              ).map(([row, ...others]) => {
                const item = items.get(row?.requestId ?? '');
                if (row === undefined || item === undefined) return <></>;
                const pipeline = pipelines.get(row.runId ?? '');
                if (others.length === 0) return <RequestRow {...{ row, item, pipeline, clock }} />;
                const batch = [item, ...others.flatMap(({ requestId }) => items.get(requestId) ?? [])];
                return <BatchDecisionForm pipeline={pipeline} first={item} items={batch} viewer={viewer} />;
              })}
            </ul>
          </section>
        ))}
    </>
  );
}

/** Returns batches and single rows. A batch takes the place of its first row. */
function listEntries(rows: readonly InboxRow[], isBatch: (similar: readonly InboxRow[]) => boolean): InboxRow[][] {
  const batches = groupSimilar(rows).filter(isBatch);
  return rows.flatMap((row) => {
    const batch = batches.find((each) => each.includes(row)) ?? [row];
    return batch[0] === row ? [batch] : [];
  });
}
