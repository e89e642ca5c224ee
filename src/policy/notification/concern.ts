import { isForApprovers, type NewNotification, type NotificationClass } from '../../contract/notification.ts';
import { asText } from '../../values/own-value.ts';
import { quoteIdForShell } from '../../values/plain-text.ts';
import { reportsRunTrouble } from './run-trouble.ts';

/** Who has to act on an alert about a run of a named pipeline. */
interface Concern {
  readonly of: 'owners' | 'operators';
  /** Replaces the message in a channel that other departments read. */
  readonly outline: string;
}

/** These are about the server or a session, and quote nothing from a run, even if a run has set them off. */
const SERVER = undefined;

type AlertClass = Exclude<NotificationClass, `approval_${string}`> | 'approval_undelivered';

const CONCERNS: Readonly<Record<AlertClass, Concern | typeof SERVER>> = {
  database_set_back: SERVER,
  breaker_opened: SERVER,
  breaker_closed: SERVER,
  thermal_tripped: SERVER,
  token_recovered: SERVER,
  everything_stopped: SERVER,
  executor_missing: SERVER,
  worker_refused: SERVER,
  pipeline_invalid: SERVER,
  executor_returned: SERVER,
  tool_changed: SERVER,
  limit_near: SERVER,
  unhandled_rejection: SERVER,
  worker_missing: { of: 'operators', outline: "An action can't start, because a worker or a server is missing" },
  agent_stalled: { of: 'operators', outline: 'An agent is held up' },
  plan_waiting: { of: 'operators', outline: "A plan's step can't be checked" },
  approval_undelivered: { of: 'operators', outline: "A request hasn't reached its approvers" },
  decision_refused: { of: 'operators', outline: 'Someone tried to decide a request without permission' },
  order_refused: { of: 'operators', outline: 'A command was refused' },
  violation_detected: { of: 'operators', outline: 'An agent broke a rule' },
  agent_revoked: { of: 'operators', outline: 'An agent was revoked' },
  effect_refused: { of: 'owners', outline: "An approved action didn't run" },
  effect_unknown: { of: 'owners', outline: 'An action needs to be reconciled' },
  proposal_refused: { of: 'owners', outline: "An agent proposed an action that isn't allowed" },
  calls_denied: { of: 'owners', outline: 'An agent had calls denied' },
  pause_lasting: { of: 'owners', outline: 'A pause has lasted for an hour' },
  plan_stopped: { of: 'owners', outline: 'A plan stopped early' },
  item_failed: { of: 'owners', outline: 'A plan left out one of its items' },
  run_paused: { of: 'owners', outline: 'The run or its agent was paused' },
  run_failed: { of: 'owners', outline: "The run failed or couldn't start" },
  run_ended: { of: 'owners', outline: 'The run has ended' },
  request_overdue: { of: 'owners', outline: 'A request is overdue' },
};

/** What approvers hear of the server's own alerts, whose messages can name an agent, a person or a reason. */
const SERVER_OUTLINES: Readonly<Partial<Record<NotificationClass, string>>> = {
  database_set_back: 'The database was restored from an older state',
  everything_stopped: 'Everything is stopped',
  executor_missing: "Actions can't run, because their worker is missing",
  worker_refused: 'A worker lacks the payload key',
  pipeline_invalid: "A pipeline's file is invalid",
  breaker_opened: 'Actions are delayed after repeated failures',
  thermal_tripped: 'Actions are delayed by a rate limit',
};

type Outline = Pick<NewNotification, 'message' | 'details'>;
type Alert = Pick<NewNotification, 'class' | 'details'>;

function findConcern({ class: its }: Pick<Alert, 'class'>): Concern | undefined {
  return isForApprovers(its) ? undefined : CONCERNS[its as AlertClass];
}

/** Returns whether a notification belongs in the channels of its run's pipeline. */
export function concernsPipeline(notice: Pick<Alert, 'class'>): boolean {
  return isForApprovers(notice.class) || findConcern(notice) !== undefined;
}

/** Returns whether a pipeline's owners can act on an alert. A run that has simply completed is no news to them. */
export function concernsOwners(alert: NewNotification): boolean {
  if (alert.class === 'run_ended') return reportsRunTrouble(alert);
  return findConcern(alert)?.of === 'owners';
}

/** Returns whether an alert needs an operator, even if its pipeline has owners. */
export function needsOperator(alert: Alert): boolean {
  const { restoredFrom, isLost } = alert.details;
  const isAfterRestore = restoredFrom !== undefined || isLost === true;
  return findConcern(alert)?.of !== 'owners' || isAfterRestore || findRefusedPipeline(alert) !== undefined;
}

/** Returns the named pipeline that a schedule couldn't start. There's no run that could say so. */
export function findRefusedPipeline({ class: its, details }: Alert): string | undefined {
  return its === 'run_failed' ? asText(details['refusedPipeline']) : undefined;
}

/** Returns what an alert may say outside its job's own channels: the kind of problem, and where to look. */
export function outlineAlert(alert: NewNotification, pipeline?: string): Outline {
  const { run, message, details } = alert;
  const concern = findConcern(alert);
  if (concern === undefined) return { message, details };
  const count = typeof details['count'] === 'number' ? { count: details['count'] } : {};
  // Without a pipeline, `run` can also be a session of tool calls or a single action.
  const reader = pipeline !== undefined && findRefusedPipeline(alert) === undefined ? 'show' : 'ledger export --run';
  const command = `mandate ${reader} ${quoteIdForShell(run)}`;
  if (pipeline === undefined)
    return { message: `${concern.outline}. See the details with: ${command}`, details: count };
  return {
    message: `Pipeline ${pipeline}, run ${run}: ${concern.outline}. See the details with: ${command}`,
    details: { pipeline, ...count },
  };
}

/** Like {@link outlineAlert}, for readers who aren't operators. Returns undefined if the alert holds up no work. */
export function outlineForApprovers(
  alert: NewNotification,
  pipeline?: string,
): (Outline & Partial<Pick<NewNotification, 'agent' | 'subject'>>) | undefined {
  if (findConcern(alert) !== undefined) return outlineAlert(alert, pipeline);
  const outline = SERVER_OUTLINES[alert.class];
  if (outline === undefined) return undefined;
  return {
    message: `${outline}. Operators see more with: mandate status`,
    details: {},
    agent: null,
    subject: alert.class,
  };
}
