import { Priority } from '../contract/notification.ts';
import { capitalizeFirstLetter } from '../contract/text.ts';
import { describeHealthPlainly, type Health, type HealthPart } from '../display/operations/health.ts';
import { describeTarget } from '../policy/pause.ts';
import { WAIT_REASONS, type Backlog, type Status, type WaitReason } from '../store/operations/status.ts';
import { formatRoughDuration } from './frame/clock.ts';
import { Frame, isOnlyApprover, type Viewer } from './frame/frame.tsx';
import type { Html } from './frame/icon.tsx';
import { ResultIcon } from './frame/result.tsx';
import type { Readiness } from './health.ts';
import { ProblemLine } from './overview/problem-line.tsx';
import { readUnusedApprovals, UnusedApprovalsAlarm } from './overview/unused-approvals.tsx';
import { readHealth } from './read-health.ts';
import type { Page } from './routes.ts';

const WAITS: Readonly<Record<WaitReason, string>> = {
  executor: 'Approved actions waiting to start',
  agent: 'Calls waiting for their agent',
  pause: 'Actions waiting for a pause to end',
  limit: 'Actions waiting for a limit',
};

/** Adds the page with the facts of the metrics, for people without Prometheus. */
export function addStatusRoute(app: Page, readReadiness: () => Promise<Readiness>): void {
  app.get('/status', async (context) => {
    const options = context.get('options');
    const { store } = options;
    const viewer = context.get('viewer');
    const [status, health, unused] = await Promise.all([
      store.readStatus(Date.now()),
      readHealth(options, readReadiness()),
      readUnusedApprovals(store, viewer.clock),
    ]);
    return context.html(
      <Frame title="Status" place="Status" viewer={viewer}>
        <div class="health">
          {isOnlyApprover(viewer) ? <PlainHealth health={health} viewer={viewer} /> : <Problems health={health} />}
          <UnusedApprovalsAlarm
            unused={unused}
            clock={viewer.clock}
            contact={viewer.isOperator ? undefined : viewer.operators}
          />
        </div>
        {!isOnlyApprover(viewer) && (
          <div>
            <PartsTable parts={[...health.parts, toStoppedPart(status, viewer)]} />
            <BacklogTable status={status} />
            <p class="hint">
              <a href="/limits">Limits and pauses</a>
            </p>
          </div>
        )}
      </Frame>,
    );
  });
}

function PlainHealth({ health, viewer }: { readonly health: Health; readonly viewer: Viewer }): Html {
  const problem = describeHealthPlainly(health, viewer.operators);
  if (problem !== undefined) return <ProblemLine text={problem} />;
  return (
    <p class="health-line is-done">
      <ResultIcon kind="done" /> <b>Mandate has no technical problem.</b>
    </p>
  );
}

function Problems({ health }: { readonly health: Health }): Html {
  return (
    <>
      {health.problems.map(({ detail, todo }) => (
        <ProblemLine text={capitalizeFirstLetter(detail)} advice={capitalizeFirstLetter(todo)} />
      ))}
    </>
  );
}

function toStoppedPart({ stopped }: Status, { stop }: Viewer): HealthPart {
  const held = [
    ...(stop === undefined ? [] : [stop.subject]),
    ...(stopped.includes('executors') ? [describeTarget({ scope: 'executors' })] : []),
    ...(stopped.includes('tools') ? [describeTarget({ scope: 'tool' })] : []),
  ];
  if (held.length === 0) return { name: 'Stopped', label: 'Nothing', kind: 'done' };
  return { name: 'Stopped', label: capitalizeFirstLetter(held.join(', ')), kind: 'failed' };
}

function PartsTable({ parts }: { readonly parts: readonly HealthPart[] }): Html {
  return (
    <table class="records status">
      <thead>
        <tr>
          <th scope="col">Part</th>
          <th scope="col">State</th>
        </tr>
      </thead>
      <tbody>
        {parts.map(({ name, label, kind }) => (
          <tr>
            <td>{name}</td>
            <td>
              <ResultIcon kind={kind} /> {kind === 'failed' ? <b class="danger">{label}</b> : label}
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
