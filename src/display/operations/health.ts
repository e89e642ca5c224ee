import type { BlockedWork, HealthFacts } from '../../contract/health.ts';
import { countText } from '../../values/count-text.ts';
import { ownValue } from '../../values/own-value.ts';
import { dropFullStop } from '../../values/plain-text.ts';

/** How the server stands. The overview, the status page, `mandate status` and `mandate doctor` render this. */
export interface Health {
  /** Empty if open work has all that it needs. */
  readonly problems: readonly HealthProblem[];
  readonly parts: readonly HealthPart[];
}

export interface HealthProblem {
  /** A short name, which programs read. */
  readonly check: string;
  /** What is wrong, in lower case and without a full stop. */
  readonly detail: string;
  readonly todo: string;
}

export interface HealthPart {
  readonly name: string;
  readonly label: string;
  /** `idle` is for a role that isn't running, and that nothing is waiting for. */
  readonly kind: 'done' | 'failed' | 'idle';
}

/** Whoever asks passes what it can find out. */
export interface KnownHealth extends Partial<HealthFacts> {
  /** The checks of `/ready`. */
  readonly checks?: Readonly<Record<string, boolean>> | undefined;
}

type ServerRole = keyof HealthFacts['running'];
type Words = Omit<HealthProblem, 'check'>;

const READ_LOG = "read the server's log";

const CHECKS: Readonly<Record<string, Words & { readonly name: string }>> = {
  database: { name: 'Database', detail: 'the server cannot read its database', todo: READ_LOG },
  schema: {
    name: 'Schema',
    detail: "the server's database schema is outdated or unreadable",
    todo: 'run: mandate migrate',
  },
  writes: { name: 'Writes', detail: "the server's database is locked or read-only", todo: READ_LOG },
  disk: { name: 'Disk space', detail: "the server's database disk is full", todo: 'free some space' },
  temporal: { name: 'Temporal', detail: 'the server cannot reach Temporal', todo: READ_LOG },
  calls: { name: 'Agent calls', detail: 'the server failed to handle the latest calls from agents', todo: READ_LOG },
};

const ROLES: Readonly<Record<ServerRole, { readonly name: string; readonly missing: string }>> = {
  worker: { name: 'Workers', missing: 'no worker is running, so runs and requests are stalled' },
  executor: { name: 'Executors', missing: "no executor is running, so approved actions won't run" },
  agents: { name: 'Agent workers', missing: "no worker with the role agents is running, so agents won't start" },
  models: {
    name: 'Model workers',
    missing: "no worker with the role models is running, so agents can't call their model",
  },
};

export function getHealth(known: KnownHealth): Health {
  const { checks = {}, running = {}, blocked = [] } = known;
  const roles = Object.keys(ROLES) as ServerRole[];
  const missing = roles.filter((role) => isMissing(role, known));
  const failed = Object.keys(checks).filter((check) => !checks[check]);
  return {
    problems: [
      ...failed.map(describeFailedCheck),
      ...missing.map(describeMissingRole),
      ...blocked.flatMap((work) => describeBlockedWork(work) ?? []),
    ],
    parts: [
      ...Object.entries(checks).map(([check, isReady]) => toCheckPart(check, isReady)),
      ...roles.flatMap((role) => toRolePart(role, running[role], missing.includes(role)) ?? []),
    ],
  };
}

/** Says what problems mean for someone who only approves. It names no work, because that may be another department's. */
export function describeHealthPlainly({ problems }: Health, operators: string): string | undefined {
  if (problems.length === 0) return undefined;
  return `A technical problem may delay runs, decisions and approved actions. Ask ${operators} to check Mandate`;
}

export function describeMissingRole(role: ServerRole): HealthProblem {
  return { check: `role ${role}`, detail: ROLES[role].missing, todo: `run: mandate worker --roles ${role}` };
}

/** Most servers lack some role for good, so only the work that waits for one makes that a problem. */
function isMissing(role: ServerRole, { running = {}, needsExecutor = false, blocked = [] }: KnownHealth): boolean {
  switch (role) {
    case 'worker':
      return running.worker === 0;
    case 'executor':
      return running.executor === 0 && needsExecutor;
    // Temporal still lists a worker for a minute after it has died.
    case 'agents':
      return blocked.some(({ cause }) => cause === 'no_agents_worker');
    case 'models':
      return blocked.some(({ cause }) => cause === 'no_models_worker');
  }
}

function describeFailedCheck(check: string): HealthProblem {
  const { detail = `the server's "${check}" health check is failing`, todo = READ_LOG } = ownValue(CHECKS, check) ?? {};
  return { check, detail, todo };
}

/** Returns undefined if a missing role says it. */
function describeBlockedWork({ cause, count, about }: BlockedWork): HealthProblem | undefined {
  const because = (reason: string, todo: string): HealthProblem => ({
    check: 'waiting agents',
    detail: `${countText(count, 'agent')} can't continue, because ${reason}`,
    todo,
  });
  const workflow = about ?? 'a workflow';
  const withReason = (text: string): string => (about === undefined ? text : `${text}. ${dropFullStop(about)}`);
  switch (cause) {
    case 'no_agents_worker':
    case 'no_models_worker':
      return undefined;
    case 'no_worker':
      return because(`no worker is running ${workflow}`, "start the agent's worker");
    case 'task_failing':
      return because(`${workflow} keeps failing on its worker`, 'open a waiting run to see the error');
    case 'activity_failing':
      return because(`an activity of ${workflow} is failing`, 'open a waiting run to see the error');
    case 'model_failing':
      return because('calls to the model are failing', "check the model's provider and its rate limits");
    case 'no_session':
      return because(
        'no executor has room for another MCP session',
        'raise MANDATE_MAX_MCP_SESSIONS, or start another executor',
      );
    case 'recheck_waiting':
      return {
        check: 'waiting plans',
        detail: withReason(`${countText(count, 'plan')} can't start until the agent's reads have been repeated`),
        todo: 'check the executor and its MCP servers',
      };
    case 'action_worker':
      return {
        check: 'waiting actions',
        detail: withReason(`${countText(count, 'approved action')} can't start`),
        todo: 'fix that before the approval expires; Mandate keeps trying until then',
      };
    case 'action_check':
      return {
        check: 'waiting actions',
        detail: withReason(`${countText(count, 'action')} can't be checked`),
        todo: 'fix that before the action expires; Mandate keeps trying until then',
      };
  }
}

function toCheckPart(check: string, isReady: boolean): HealthPart {
  const name = ownValue(CHECKS, check)?.name ?? check;
  return isReady ? { name, label: 'Ready', kind: 'done' } : { name, label: 'Not ready', kind: 'failed' };
}

function toRolePart(role: ServerRole, count: number | undefined, isNeeded: boolean): HealthPart | undefined {
  const { name } = ROLES[role];
  if (isNeeded) return { name, label: count === 0 ? 'None running' : 'Not responding', kind: 'failed' };
  if (count === undefined) return undefined;
  if (count === 0) return { name, label: 'None running, and no work needs one', kind: 'idle' };
  return { name, label: `${count} running`, kind: 'done' };
}
