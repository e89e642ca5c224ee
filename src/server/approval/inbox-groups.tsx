import type { RunContext } from '../../activities/approval/run-context.ts';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import type { RunName } from '../../policy/display-names.ts';
import { groupBy } from '../../values/group-by.ts';
import type { Clock } from '../frame/clock.ts';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { BatchDecisionForm } from './batch.tsx';
import { isDueSoon } from './deadline.tsx';
import type { ShownItem } from './requests.tsx';
import { OpenRequestRow } from './row.tsx';
import { findGroupKey } from './similar-requests.ts';

interface GroupsProps {
  readonly rows: readonly InboxRow[];
  readonly runs: ReadonlyMap<string, RunName>;
  /** The requests of the rows, by id. */
  readonly items: ReadonlyMap<string, ShownItem>;
  /** The runs of the rows that may be decided together, by request ID. */
  readonly jobs: ReadonlyMap<string, RunContext>;
  /** Whether the viewer can decide the requests, and so similar ones together. */
  readonly mayDecide: boolean;
  readonly viewer: Viewer;
  /** Whether the page has all requests, so that they can be counted. */
  readonly isComplete: boolean;
}

// Headings for the order of `listInbox`, which they must not change, because all views count on it.
const GROUPS = [
  'Waiting now',
  'Critical',
  'Overdue',
  'Due within the hour',
  'Due today',
  'Due later',
  'Lower priority',
] as const;

function getGroup(row: InboxRow, clock: Clock): (typeof GROUPS)[number] {
  const { priority, deadline, overdue, waitsUntil } = row;
  if (waitsUntil !== undefined) return 'Waiting now';
  if (priority === 'P0') return 'Critical';
  if (priority !== 'P1') return 'Lower priority';
  if (overdue || Date.parse(deadline) <= clock.nowMs) return 'Overdue';
  if (isDueSoon(row, clock)) return 'Due within the hour';
  return clock.isToday(deadline) ? 'Due today' : 'Due later';
}

/**
 * Shows open requests: those that an agent waits for, the critical ones, then the others grouped by deadline. Similar
 * ones can be decided together.
 */
export function InboxGroups({ rows, runs, items, jobs, mayDecide, viewer, isComplete }: GroupsProps): Html {
  const { clock } = viewer;
  const findKey = (row: InboxRow): string | undefined => {
    const item = items.get(row.requestId);
    return mayDecide && row.waitsUntil === undefined && item !== undefined ? findGroupKey(item) : undefined;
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
              {groupBy(members, (row) => findKey(row) ?? row.requestId).map(([row, ...others]) => {
                const item = items.get(row.requestId);
                if (item === undefined) return <></>;
                const run = runs.get(row.runId ?? '');
                if (others.length === 0) return <OpenRequestRow {...{ row, item, run, clock }} />;
                const batch = [item, ...others.flatMap(({ requestId }) => items.get(requestId) ?? [])];
                return (
                  <BatchDecisionForm
                    run={run}
                    job={jobs.get(row.requestId)}
                    first={item}
                    items={batch}
                    heading={name}
                    viewer={viewer}
                  />
                );
              })}
            </ul>
          </section>
        ))}
    </>
  );
}
