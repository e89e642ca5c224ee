import { z } from 'zod';
import type { JsonObject } from './json.ts';

/** The importance of a request; `P0` is critical. */
export const Priority = z.enum(['P0', 'P1', 'P2', 'P3']);
export type Priority = z.infer<typeof Priority>;

/** Notifications to operators and approvers. Routes depend on class and priority. */
export const NotificationClass = z.enum([
  'database_set_back',
  'effect_refused',
  'effect_unknown',
  'breaker_opened',
  'breaker_closed',
  'thermal_tripped',
  'proposal_refused',
  'decision_refused',
  'order_refused',
  'token_recovered',
  'everything_stopped',
  'executor_missing',
  'executor_returned',
  'worker_missing',
  'worker_refused',
  'pipeline_invalid',
  'limit_near',
  'pause_lasting',
  'tool_changed',
  'unhandled_rejection',
  'calls_denied',
  'violation_detected',
  'agent_revoked',
  'agent_stalled',
  'plan_waiting',
  'plan_stopped',
  'item_failed',
  'run_paused',
  'run_failed',
  'run_ended',
  'request_overdue',
  'approval_required',
  'approval_reminder',
  'approval_escalated',
  'approval_edited',
  'approval_ended',
  'approval_undelivered',
]);
export type NotificationClass = z.infer<typeof NotificationClass>;

/** The severity of a notification to operators; for a violation, that of its rule. */
export const Severity = z.enum(['critical', 'high', 'medium', 'low']);
export type Severity = z.infer<typeof Severity>;

const APPROVAL = 'approval_';

/** Returns whether a notification is for approvers. All others are for operators. */
export function isForApprovers(notificationClass: NotificationClass): boolean {
  return notificationClass.startsWith(APPROVAL) && notificationClass !== 'approval_undelivered';
}

/** Returns whether a notification asks approvers for a decision. */
export function isDecisionNeeded(notificationClass: NotificationClass): boolean {
  return isForApprovers(notificationClass) && notificationClass !== 'approval_ended';
}

/** Returns whether a notification says that part of an approved plan won't run. Its subject is the plan's request. */
export function isAboutPlan(notificationClass: NotificationClass): boolean {
  return notificationClass === 'plan_stopped' || notificationClass === 'item_failed';
}

/** A row of the routing table: a class, or an approval class with a priority, which takes precedence. */
export const RouteName = z.enum(
  NotificationClass.options.flatMap((notificationClass) =>
    isForApprovers(notificationClass)
      ? [notificationClass, ...Priority.options.map((priority) => `${notificationClass}/${priority}` as const)]
      : [notificationClass],
  ),
);
export type RouteName = z.infer<typeof RouteName>;

/** Routes in the configuration file. A route that was changed at runtime takes precedence over the one here. */
export type ConfiguredRoutes = { readonly [name in RouteName]?: readonly string[] };

/** Returns a channel other than the log to which these routes send requests. */
export function findRequestChannel(routes: ConfiguredRoutes): string | undefined {
  return RouteName.options
    .filter((route) => isDecisionNeeded(getNotificationClass(route)))
    .flatMap((route) => routes[route] ?? [])
    .find((channel) => channel !== LOG_CHANNEL);
}

export function getNotificationClass(route: RouteName): NotificationClass {
  return route.split('/')[0] as NotificationClass;
}

/** Always available: writes a line to the worker's log. */
export const LOG_CHANNEL = 'log';

/** The name of a channel. Only the worker's settings say where it leads. */
export const ChannelName = z
  .string()
  .regex(
    /^[a-z][a-z0-9_-]{0,39}$/,
    'a channel name must start with a letter, and have at most 40 lower-case letters, digits, hyphens or underscores',
  );

/** Sends a separate message to each person. */
export const MAIL_CHANNEL = 'mail';

/** Sends to the phones that people have linked. */
export const PHONE_CHANNEL = 'ntfy';

/** Sends to a Slack workspace, with buttons. */
export const SLACK_CHANNEL = 'slack';

/** What people read in place of an alert's `message`. Channels get the finished text, never these parts. */
export interface AlertWording {
  /** Default: the message. */
  readonly text?: string | undefined;
  /** The text around the name of the request or call. It's used if that name is known. */
  readonly named?: readonly [before: string, after: string] | undefined;
  /** Whether `named` leaves out `details.error`, which is then listed below the text. */
  readonly omitsError?: boolean;
  /** Labelled texts that are listed below the text. Phones don't get them. */
  readonly rows?: readonly (readonly [label: string, text: string])[];
  /** A budget that is listed below the text. */
  readonly budget?: string | undefined;
  /** The texts of the alerts that were combined with this one. */
  readonly others?: readonly string[];
  /** Replaces the text and `details.report` at the end of a run. It's read for each attempt, and never stored. */
  readonly runEnd?: RunEndWording;
}

export interface RunEndWording {
  /** How the run ended, and its name. */
  readonly headline: string;
  /** Names what the run didn't do. It has no errors, because phones get it. */
  readonly missed?: string | undefined;
  readonly lists: readonly { readonly title: string; readonly lines: readonly string[] }[];
}

/** A notification to send once over each of its channels. */
export interface NewNotification {
  readonly class: NotificationClass;
  /** The run whose ledger records the delivery. */
  readonly run: string;
  readonly agent: string | null;
  /** The id of the draft or request, or the name of the tool. */
  readonly subject: string;
  /** One line: what happened and what to do. */
  readonly message: string;
  readonly wording?: AlertWording | undefined;
  readonly details: JsonObject;
  /** For notifications to operators. Those with severity `low` are sent only if their class has a route. */
  readonly severity?: Severity | undefined;
  /** For notifications about a request. */
  readonly priority?: Priority | undefined;
  /** Recipients for channels that address people individually. Such channels send nothing if it is missing. */
  readonly to?: readonly string[] | undefined;
  /** Fixed channels. Default: the route of the class and priority. */
  readonly channels?: readonly string[] | undefined;
}

export interface Notification extends NewNotification {
  /** The same if an event is reported again. Sent as a header. */
  readonly id: string;
}

export interface Delivery {
  readonly notification: Notification;
  readonly channel: string;
  /** The recipient, for channels that address people individually. */
  readonly to?: string;
  /** Set for the copy of an alert that goes to approvers instead of operators. */
  readonly isToApprovers?: boolean;
  /** Set if `notification` is all that the channel may learn, so that nothing is added from the run. */
  readonly isOutline?: boolean;
  /** What people are told about the notification's run. It's read for each attempt, and never stored. */
  readonly runTitle?: string;
  /** Set if the run has only one stage, which then needs no name. */
  readonly hasOneStage?: true;
  /** The title of the action that an alert is about. */
  readonly actionTitle?: string;
  readonly runNotices?: readonly { readonly text: string; readonly isRoutine?: true }[];
  /** When the notification was created. */
  readonly time: string;
}

/** The final state of a delivery. */
export interface EndedDelivery extends Pick<Delivery, 'channel' | 'to'> {
  /** `replaced`: a later message to the same person includes the content of this one. */
  readonly status: 'sent' | 'failed' | 'replaced';
  readonly error?: string;
  /** The id that the channel gave the message. */
  readonly messageId?: string;
}

/** A failed delivery that will be retried. */
export interface PendingDelivery extends Pick<Delivery, 'channel' | 'to'> {
  readonly attempts: number;
  /** Why the last attempt failed. */
  readonly error: string;
  readonly nextAttemptAt: string;
}
