import type { TASK_QUEUES } from '../contract/ids.ts';
import { Priority } from '../contract/notification.ts';
import { WAIT_REASONS, type Backlog, type Status, type WaitReason } from '../store/operations/status.ts';
import { countPollers } from '../temporal/pollers.ts';
import { formatRoughDuration } from './frame/clock.ts';
import { FoldIf } from './frame/fold.tsx';
import { Frame, isOnlyApprover, type Viewer } from './frame/frame.tsx';
import type { Html } from './frame/icon.tsx';
import { ResultIcon } from './frame/result.tsx';
import type { Readiness } from './health.ts';
import { readUnusedApprovals, UnusedApprovalsAlarm } from './overview/unused-approvals.tsx';
import type { Page, ServerOptions } from './routes.ts';

const WAITS: Readonly<Record<WaitReason, string>> = {
  executor: 'Actions waiting for an executor',
  agent: 'Calls waiting for their agent',
  pause: 'Actions waiting for a pause to end',
  limit: 'Actions waiting for a limit',
};

const CHECKS: Readonly<Record<string, string>> = {
  database: 'Database',
  schema: 'Schema',
  writes: 'Writes',
  disk: 'Disk space',
  temporal: 'Temporal',
  calls: 'Agent calls',
};

const ROLES = { worker: 'Workers', agents: 'Agent workers', executor: 'Executors' } as const;

type Part = readonly [name: string, state: string, isFine: boolean];

/** Adds the page with the facts of the metrics, for people without Prometheus. */
export function addStatusRoute(app: Page, readReadiness: () => Promise<Readiness>): void {
  app.get('/status', async (context) => {
    const { store, temporal } = context.get('options');
    const [status, { checks }] = await Promise.all([store.readStatus(Date.now()), readReadiness()]);
    const viewer = context.get('viewer');
    const unused = await readUnusedApprovals(store, viewer.clock);
    const roles = temporal === undefined || checks['temporal'] !== true ? [] : await describeRoles(temporal);
    const { executors, stopped } = status;
    const parts: Part[] = [
      ...Object.entries(checks).map(([name, isOk]): Part => [CHECKS[name] ?? name, isOk ? 'Ready' : 'Not ready', isOk]),
      ...roles,
      describeRole('executor', executors),
      ['Stopped', stopped.join(', ') || 'Nothing', stopped.length === 0],
    ];
    return context.html(
      <Frame title="Status" place="Status" viewer={viewer}>
        <UnusedApprovalsAlarm
          unused={unused}
          clock={viewer.clock}
          contact={viewer.isOperator ? undefined : viewer.operators}
        />
        {isOnlyApprover(viewer) && <p>{summarizeParts(parts, viewer)}</p>}
        <FoldIf when={isOnlyApprover(viewer)}>
          <PartsTable parts={parts} />
          <BacklogTable status={status} />
        </FoldIf>
        <p class="hint">
          <a href="/limits">Limits and pauses</a>
        </p>
      </Frame>,
    );
  });
}

function summarizeParts(parts: readonly Part[], { operators }: Viewer): string {
  if (parts.every(([, , isFine]) => isFine)) return 'Mandate is running.';
  return `Part of Mandate isn't running, so some work may be delayed. If something is stuck, tell ${operators}.`;
}

function describeRoles({ connection, namespace }: NonNullable<ServerOptions['temporal']>): Promise<Part[]> {
  const roles = ['worker', 'agents'] satisfies (keyof typeof TASK_QUEUES)[];
  return Promise.all(roles.map(async (role) => describeRole(role, await countPollers(connection, namespace, role))));
}

function describeRole(role: keyof typeof ROLES, count: number): Part {
  return [ROLES[role], count === 0 ? 'None running' : `${count} running`, count > 0];
}

function PartsTable({ parts }: { readonly parts: readonly Part[] }): Html {
  return (
    <table class="records status">
      <thead>
        <tr>
          <th scope="col">Part</th>
          <th scope="col">State</th>
        </tr>
      </thead>
      <tbody>
        {parts.map(([name, state, isFine]) => (
          <tr>
            <td>{name}</td>
            <td>
              <ResultIcon kind={isFine ? 'done' : 'failed'} /> {isFine ? state : <b class="danger">{state}</b>}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function BacklogTable({ status }: { readonly status: Status }): Html {
  const rows: (readonly [string, Backlog, string?])[] = [
    ...Priority.options.map((each) => [`Requests with priority ${each}`, status.requests[each], '/inbox'] as const),
    ...WAIT_REASONS.map((reason) => [WAITS[reason], status.waiting[reason]] as const),
    ['Unknown outcomes', status.unknown, '/unknown'],
    ['Runs', status.runs, '/runs'],
    ['Undelivered notifications', status.undelivered],
  ];
  const open = rows.filter(([, { count }]) => count > 0);
  if (open.length === 0) return <p class="hint">Nothing is waiting or in progress.</p>;
  return (
    <table class="records status">
      <thead>
        <tr>
          <th scope="col">Open now</th>
          <th scope="col">Count</th>
          <th scope="col">Oldest</th>
        </tr>
      </thead>
      <tbody>
        {open.map(([name, { count, oldestSeconds }, href]) => (
          <tr>
            <td>{href === undefined ? name : <a href={href}>{name}</a>}</td>
            <td>{count}</td>
            <td>{formatRoughDuration(oldestSeconds * 1_000)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
