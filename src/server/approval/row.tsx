import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import { labelWarning } from '../../judge/display/show-warning.ts';
import { findActionReversibility } from '../../policy/approval/request-undo.ts';
import { nameAgent, type RunName } from '../../policy/display-names.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { ResultBadge, ResultIcon } from '../frame/result.tsx';
import { Deadline, isDueSoon } from './deadline.tsx';
import { countMissingApprovals, getRequestIcon, isIrreversible, requestPath } from './request-summary.ts';
import { RequestTitle } from './request-title.tsx';
import type { ShownItem } from './requests.tsx';

const ON_TIMEOUT: Readonly<Record<string, string>> = {
  approve: 'Approves on timeout',
  suspend: 'Stays open',
  cancelRun: 'Timeout ends run',
};

interface RowProps {
  readonly row: InboxRow;
  readonly item: ShownItem;
  readonly run: RunName | undefined;
  readonly clock: Clock;
}

/** Shows an open request in a list. */
export function OpenRequestRow({ row, item, run, clock }: RowProps): Html {
  const { requestId, priority, warning, createdAt } = row;
  const onTimeout = ON_TIMEOUT[row.onTimeout === 'cancelRun' && row.runId === undefined ? 'reject' : row.onTimeout];
  const isFinal = isIrreversible(row) || findActionReversibility(item)?.possible === 'no';
  return (
    <li class="row request-row">
      <Icon name={getRequestIcon(item)} />
      <p class="row-title">
        <a href={requestPath(requestId)}>
          <RequestTitle item={item} title={row.summary ?? row.title} />
        </a>
      </p>
      <p class="row-notes small">
        <Origin row={row} run={run} /> {priority === 'P0' && <span class="badge badge-final">Critical</span>}{' '}
        {warning !== undefined && <ResultBadge kind="unknown">{labelWarning(row)}</ResultBadge>}{' '}
        {isFinal && <span class="badge">Cannot be undone</span>}{' '}
        {onTimeout !== undefined && <span class="badge">{onTimeout}</span>} <ApprovalProgress row={row} />{' '}
        {isDueSoon(row, clock) && <Deadline {...row} clock={clock} />}
      </p>
      <Age since={createdAt} clock={clock} />
      <TaskLine run={run} title={row.title} />
    </li>
  );
}

type Source = Pick<InboxRow, 'project' | 'repository' | 'agent'> & { readonly requester?: string };

/** Shows the project and the agent. A pipeline and a requester stand in for them. */
export function Origin({ row, run }: { row: Source; run?: RunName | undefined }): Html {
  const ofRun = run?.isTask === true ? run.project : run?.title;
  const { repository, project = repository ?? ofRun, agent, requester = '' } = row;
  const who = agent === undefined ? requester : nameAgent(agent);
  return (
    <span class="origin">
      {project !== undefined && project !== who && (
        <>
          <b>{escapeMisleadingCharacters(project)}</b> ·{' '}
        </>
      )}
      {escapeMisleadingCharacters(who)}
    </span>
  );
}

/** Names the task of a request whose title does not, because two tasks in one project can ask the same thing. */
export function TaskLine({ run, title }: { run: RunName | undefined; title: string }): Html {
  if (run?.isTask !== true || title.includes(run.title)) return <></>;
  return <p class="row-task small">Task: {escapeMisleadingCharacters(run.title)}</p>;
}

export function Age({ since, clock }: { since: string; clock: Clock }): Html {
  return (
    <time class="age" datetime={since} title={clock.formatDateTime(since)}>
      {clock.formatAge(since)}
    </time>
  );
}

function ApprovalProgress({ row: { votes, needs } }: { row: InboxRow }): Html {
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
