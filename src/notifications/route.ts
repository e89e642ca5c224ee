import {
  isAboutPlan,
  isForApprovers,
  LOG_CHANNEL,
  type ConfiguredRoutes,
  type NewNotification,
  type NotificationClass,
  type RouteName,
} from '../contract/notification.ts';
import { concernsPipeline } from '../policy/notification/concern.ts';
import type { Store } from '../store/open.ts';
import type { Route } from '../store/notification/routes.ts';
import { isSharedPlace, mayReceive, type AudienceDeps, type PipelineAudience } from './audience.ts';
import type { Channels } from './channels.ts';

interface RouteDeps {
  readonly store: Pick<Store, 'routes'>;
  readonly channels: Channels;
}

export interface NoticeRoute {
  /** The version of the route: 0 for unchanged routes and for notifications with fixed channels. */
  readonly version: number;
  readonly channels: readonly string[];
  /** Channels of the route that are no longer configured. The log replaces them. */
  readonly missing: readonly string[];
  /** Whether the default channels are used, because no route was set. */
  readonly isDefault: boolean;
  /** The number of independent channels that must deliver the notification. Operators are notified if fewer do. */
  readonly required: number;
}

/**
 * Returns the channels of a notification: those that it names, or else those of the route for its class and priority,
 * its class, or the configuration. Missing channels are replaced by the log.
 */
export async function findRoute(
  notice: Pick<NewNotification, 'class' | 'priority' | 'channels'>,
  { store, channels }: RouteDeps,
): Promise<NoticeRoute> {
  const { class: its, priority } = notice;
  const changed = notice.channels === undefined ? await currentRoute(notice, store, channels.routes) : undefined;
  const routed = notice.channels ?? changed?.channels ?? getDefaultChannels(its, channels);
  const required =
    its === 'approval_required' && priority !== undefined ? channels.approvals.requireChannels[priority] : 0;
  const isDefault = notice.channels === undefined && changed === undefined;
  return { version: changed?.version ?? 0, ...replaceMissing(routed, channels), isDefault, required: required ?? 0 };
}

/** Returns the route for one job: with its pipeline's own channels, and without those that it mustn't reach. */
export function narrowRoute(
  route: NoticeRoute,
  notice: Pick<NewNotification, 'class' | 'to'>,
  pipeline: PipelineAudience | undefined,
  deps: AudienceDeps,
): NoticeRoute {
  const allowed = route.channels.filter((name) => mayReceive(name, pipeline, deps));
  const own = listOwnChannels(notice, pipeline?.notify ?? [], deps);
  return { ...route, ...replaceMissing([...allowed, ...route.missing, ...own], deps.channels) };
}

function listOwnChannels(
  notice: Pick<NewNotification, 'class' | 'to'>,
  notify: readonly string[],
  deps: AudienceDeps,
): readonly string[] {
  const endsUnasked = notice.class === 'approval_ended' && notice.to?.length === 0;
  if (endsUnasked || !concernsPipeline(notice)) return [];
  if (isForApprovers(notice.class)) return notify;
  // An alert's recipients include the operators, who haven't asked for a pipeline's mail.
  return notify.filter((name) => isSharedPlace(name, deps) || name === LOG_CHANNEL || !deps.channels.byName.has(name));
}

function replaceMissing(
  names: readonly string[],
  { byName }: Pick<Channels, 'byName'>,
): Pick<NoticeRoute, 'channels' | 'missing'> {
  const missing = names.filter((name) => !byName.has(name));
  const available = names.filter((name) => byName.has(name));
  return { channels: [...new Set(missing.length > 0 ? [...available, LOG_CHANNEL] : available)], missing };
}

/** Without a route, a run's end only goes to whoever started it, and news of a plan to whoever approved it. */
export function hasOwnAudience(notificationClass: NotificationClass): boolean {
  return notificationClass === 'run_ended' || isAboutPlan(notificationClass);
}

function getDefaultChannels(
  notificationClass: NotificationClass,
  { approvals, defaults }: Channels,
): readonly string[] {
  if (hasOwnAudience(notificationClass)) return [];
  return isForApprovers(notificationClass) ? approvals.notify : defaults;
}

/** Returns the route of the class and priority, or of the class. Changed routes override the configuration file. */
async function currentRoute(
  { class: its, priority }: Pick<NewNotification, 'class' | 'priority'>,
  { routes }: RouteDeps['store'],
  configured: ConfiguredRoutes = {},
): Promise<Pick<Route, 'version' | 'channels'> | undefined> {
  const names = [...(priority === undefined ? [] : [`${its}/${priority}` as RouteName]), its];
  for (const name of names) {
    const changed = await routes.findChangedRoute(name);
    if (changed !== undefined) return changed;
    const channels = configured[name];
    if (channels !== undefined) return { version: 0, channels };
  }
  return undefined;
}
