import { z } from 'zod';
import { BUILT_IN_UNDO } from '../contract/dispatch/kinds.ts';
import type { JsonObject } from '../contract/json.ts';
import {
  ChannelName,
  isForApprovers,
  LOG_CHANNEL,
  RouteName,
  type NotificationClass,
  type Priority,
} from '../contract/notification.ts';
import { restriction } from '../policy/classify/restriction.ts';
import type { Store } from '../store/open.ts';
import type { Route } from '../store/notification/routes.ts';
import { createDraftFact } from './draft-fact.ts';
import type { ExecutorSettings, BuiltInDefinition } from './kind.ts';

const Target = z.strictObject({ route: RouteName });
const Payload = z.strictObject({
  channels: z
    .array(ChannelName)
    .min(1)
    .max(10)
    .refine((names) => new Set(names).size === names.length, 'the list must name each channel only once'),
});

/**
 * Changes the channels for a class of notifications. Every version is kept, and the receipt contains the previous
 * channels.
 */
export const notifyRouting: BuiltInDefinition<z.infer<typeof Target>, z.infer<typeof Payload>> = {
  description: 'Changes the channels that receive a class of notifications.',
  undo: BUILT_IN_UNDO.notify_routing_update,
  target: Target,
  payload: Payload,
  summarize: ({ route }, { channels }) => `Send ${route} notifications over ${channels.join(', ')}`,
  // The log alone notifies no one.
  nonDelegable: ({ route }, { channels }) =>
    channels.some((name) => name !== LOG_CHANNEL)
      ? []
      : [
          restriction(
            'constitutional_rewrite',
            `notifications of the class ${route} would go only to the log, where nobody is notified`,
          ),
        ],
  async check({ payload: { channels }, settings: { notifyChannels: known = [LOG_CHANNEL] } }) {
    const unknown = channels.filter((name) => !known.includes(name));
    if (unknown.length === 0) return undefined;
    return `Unknown channel ${unknown.join(', ')}. The executor has ${known.join(', ')}; add others to MANDATE_NOTIFY_WEBHOOKS.`;
  },
  async execute({ draft, target: { route }, payload: { channels }, store, settings }) {
    const time = new Date().toISOString();
    const before = await findChannelsOfUnchangedRoute(route, time, store, settings);
    const changed = await store.routes.changeRoute({ route, channels, draftId: draft.id, time }, (made) => [
      createDraftFact(draft, 'route.changed', createRouteReceipt(made, before)),
    ]);
    return {
      happened: createRouteReceipt(
        changed,
        await findChannelsOfUnchangedRoute(route, changed.route.changedAt, store, settings),
      ),
    };
  },
  async lookUp({ draft, target: { route }, store, settings }) {
    const versions = await store.routes.listVersions(route);
    const index = versions.findIndex(({ changedBy }) => changedBy === draft.id);
    const made = versions[index];
    if (made === undefined)
      return { unknown: `Action ${draft.id} has not changed the notification route of ${route}.` };
    const before = await findChannelsOfUnchangedRoute(route, made.changedAt, store, settings);
    return { happened: createRouteReceipt({ route: made, previous: versions[index - 1] }, before) };
  },
};

/**
 * Returns the channels of a route that was never changed: those in the configuration file, those of its class at the
 * time `at`, or the defaults.
 */
async function findChannelsOfUnchangedRoute(
  route: RouteName,
  at: string,
  { routes }: Pick<Store, 'routes'>,
  { notifyDefaults = [LOG_CHANNEL], notifyApprovals = [], notifyRoutes = {} }: ExecutorSettings,
): Promise<readonly string[]> {
  const [its, priority] = route.split('/') as [NotificationClass, Priority?];
  const configured = notifyRoutes[route];
  if (configured !== undefined) return configured;
  const ofClass = priority === undefined ? [] : await routes.listVersions(its);
  const then = ofClass.findLast(({ changedAt }) => changedAt <= at);
  return then?.channels ?? notifyRoutes[its] ?? (isForApprovers(its) ? notifyApprovals : notifyDefaults);
}

/** Creates a receipt with the new and the previous channels. An action with the previous channels undoes the change. */
function createRouteReceipt(
  { route, previous }: { readonly route: Route; readonly previous: Route | undefined },
  channelsBeforeFirstChange: readonly string[],
): JsonObject {
  return {
    route: route.route,
    version: route.version,
    channels: [...route.channels],
    previous: { version: previous?.version ?? 0, channels: [...(previous?.channels ?? channelsBeforeFirstChange)] },
  };
}
