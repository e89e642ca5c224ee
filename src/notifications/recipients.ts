import type { InboxItem } from '../contract/approval/request.ts';
import { isHookCall } from '../contract/dispatch/subject.ts';
import {
  isAboutPlan,
  isForApprovers,
  isDecisionNeeded,
  LOG_CHANNEL,
  type Delivery,
  type Notification,
} from '../contract/notification.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { Operators } from '../contract/run/order.ts';
import { getApprovalId } from '../policy/call/call-request.ts';
import { concernsOwners } from '../policy/notification/concern.ts';
import { isCombinedAcrossRuns } from '../policy/notification/fact-notification.ts';
import { reportsRunTrouble } from '../policy/notification/run-trouble.ts';
import { SCHEDULED_AT } from '../policy/run/run-id.ts';
import { findActivePersonEmail } from '../store/approval/principals.ts';
import type { Store } from '../store/open.ts';
import { isSharedPlace, type AudienceDeps, type PipelineAudience } from './audience.ts';
import { usesLinkedAddresses } from './channel.ts';
import type { Channels } from './channels.ts';
import { findRoute, hasOwnAudience } from './route.ts';

export interface RecipientDeps extends AudienceDeps {
  readonly store: Pick<Store, 'addresses' | 'ledger' | 'notifications' | 'principals' | 'routes' | 'runs'>;
  readonly channels: Channels;
  /** The configured operators. Channels that write to individual people notify them. */
  readonly operators: Operators | undefined;
}

/** What has become of a notification's deliveries so far. */
export interface DeliveryAttempts {
  /** Set if none has arrived, and it's too late to wait for one. */
  readonly haveFailed: boolean;
  readonly tried: readonly Pick<Delivery, 'channel' | 'to'>[];
}

/**
 * Adds the recipients. The end of a request goes to everybody who was notified about it, over the same channels and
 * those of its own route. The end of a run that did not fail goes to the person who started it, and other
 * notifications also to operators. A named pipeline's owners get those that they can act on.
 */
export async function addRecipients(
  notification: Notification,
  pipeline: PipelineAudience | undefined,
  attempts: DeliveryAttempts,
  deps: RecipientDeps,
): Promise<Notification> {
  const { store } = deps;
  if (!isForApprovers(notification.class)) {
    const named = await listOperators(deps);
    if (await isUnheardTrouble(notification, pipeline, attempts, deps)) {
      const { channels } = await findRoute({ class: 'run_failed' }, deps);
      return { ...notification, severity: 'medium', channels: [...channels], to: [...new Set(named)] };
    }
    const owners = concernsOwners(notification) ? await listActiveOwners(pipeline, deps) : [];
    // Such a summary quotes other people's runs.
    const spansRuns = isCombinedAcrossRuns(notification) && notification.details['others'] !== undefined;
    const starter = spansRuns ? undefined : (await store.runs.get(notification.run))?.request.requester;
    const { to = [] } = notification;
    if (notification.class === 'run_ended' && starter !== undefined)
      return { ...notification, to: [...new Set([starter, ...owners])] };
    return {
      ...notification,
      to: [...new Set([...to, ...named, ...owners, ...(starter === undefined ? [] : [starter])])],
    };
  }
  if (notification.class !== 'approval_ended') return notification;
  const earlier = (await store.notifications.listAbout(notification.subject)).filter((each) =>
    isDecisionNeeded(each.class),
  );
  const over = earlier.length === 0 ? [] : [...earlier, notification].flatMap(({ channels = [] }) => channels);
  const to = [...new Set(earlier.flatMap((each) => each.to ?? []))];
  const route = await findRoute({ class: notification.class, priority: notification.priority }, deps);
  if (route.isDefault) return { ...notification, channels: [...new Set(over)], to };
  const { approvers = [], barred = [] } = notification.details as Partial<InboxItem>;
  const asked = earlier.length === 0 ? approvers.filter((id) => !barred.includes(id)) : to;
  return { ...notification, channels: [...new Set([...over, ...route.channels])], to: asked };
}

export function listOperators({ store, operators = [] }: RecipientDeps): Promise<string[]> {
  return listPeople(operators, store);
}

export async function listActiveOwners(
  pipeline: PipelineAudience | undefined,
  { store }: RecipientDeps,
): Promise<string[]> {
  if (pipeline?.owners === undefined) return [];
  const listed = await listPeople(pipeline.owners, store);
  const found = await Promise.all(listed.map((id) => store.principals.get(id)));
  return found.flatMap((each) => (each?.kind === 'person' && each.disabledAt === null ? each.id : []));
}

async function listPeople(listed: Operators, { principals }: Pick<Store, 'principals'>): Promise<string[]> {
  const groups = listed.flatMap((each) => ('group' in each ? [each.group] : []));
  const members = await principals.mapGroupsToActivePeople(groups);
  return listed.flatMap((each) => ('group' in each ? (members.get(each.group) ?? []) : [each.id]));
}

/** Returns whether a run that nobody watches has left work undone, and has neither a route nor a reachable requester. */
async function isUnheardTrouble(
  notification: Notification,
  pipeline: PipelineAudience | undefined,
  { haveFailed, tried }: DeliveryAttempts,
  deps: RecipientDeps,
): Promise<boolean> {
  if (!reportsRunTrouble(notification) || !(await findRoute(notification, deps)).isDefault) return false;
  if (pipeline?.notify?.some((name) => isSharedPlace(name, deps))) return false;
  const { store } = deps;
  const [own] = await runEndDeliveries(notification, pipeline, '', deps);
  const told = [own?.to, ...(await listActiveOwners(pipeline, deps))];
  // Once operators have been tried, their remaining deliveries must stay due.
  if (own !== undefined && !haveFailed && tried.every(({ to }) => to !== undefined && told.includes(to))) return false;
  // Approvers aren't told how a run has ended, and nobody follows one that a key or a schedule has started.
  const isUnwatched = SCHEDULED_AT.test(notification.run) || (await store.runs.get(notification.run))?.isNamed === true;
  if (isUnwatched && notification.details['status'] === 'completed') return true;
  const requests = await store.ledger.listEntries({ run: notification.run, type: 'approval.requested' });
  return requests.every(({ body }) => body['allowedBy'] !== undefined);
}

/**
 * Returns one delivery for each shared channel or person. Notifications to operators without recipients go to the log.
 */
export function createRouteDeliveries(
  notification: Notification,
  channelNames: readonly string[],
  time: string,
  { byName }: Channels,
): Delivery[] {
  const deliveries = channelNames.flatMap((channel): Delivery[] => {
    if (byName.get(channel)?.shared === true) return [{ notification, channel, time }];
    return (notification.to ?? []).map((to) => ({ notification, channel, to, time }));
  });
  const isOptional =
    isForApprovers(notification.class) || (hasOwnAudience(notification.class) && channelNames.length === 0);
  if (deliveries.length > 0 || isOptional) return deliveries;
  return [{ notification, channel: LOG_CHANNEL, time }];
}

/**
 * Returns the deliveries of a request's notifications to linked addresses, such as phones. They do not depend on the
 * route.
 */
export async function approverDeliveries(
  notification: Notification,
  excludedChannels: readonly string[],
  time: string,
  channels: Channels,
  { addresses }: Pick<Store, 'addresses'>,
): Promise<Delivery[]> {
  if (!isForApprovers(notification.class)) return [];
  const linked = [...channels.byName.values()].filter(
    (channel) => usesLinkedAddresses(channel) && !excludedChannels.includes(channel.name),
  );
  const found = await Promise.all(linked.map(({ name }) => addresses.listForActivePeople(name)));
  return found
    .flat()
    .filter(({ person }) => notification.to?.includes(person) === true)
    .map(({ channel, person: to }) => ({ notification, channel, to, time }));
}

/** Returns the deliveries of the end of a run to the person who started it. */
export async function runEndDeliveries(
  notification: Notification,
  pipeline: PipelineAudience | undefined,
  time: string,
  deps: RecipientDeps,
): Promise<Delivery[]> {
  if (notification.class !== 'run_ended' && notification.class !== 'run_failed') return [];
  const to = (await deps.store.runs.get(notification.run))?.request.requester;
  if (to === undefined) return [];
  return (await listPersonalChannels(to, pipeline, deps)).map((channel) => ({ notification, channel, to, time }));
}

/** Returns the deliveries of an alert to the owners of its pipeline. They do not depend on the route. */
export async function ownerDeliveries(
  notification: Notification,
  pipeline: PipelineAudience | undefined,
  time: string,
  deps: RecipientDeps,
): Promise<Delivery[]> {
  if (!concernsOwners(notification)) return [];
  const deliveries: Delivery[] = [];
  for (const to of await listActiveOwners(pipeline, deps)) {
    for (const channel of await listPersonalChannels(to, pipeline, deps))
      deliveries.push({ notification, channel, to, time });
  }
  return deliveries;
}

/** Returns a person's linked addresses, and the channels for the pipeline's approvers that write to each person. */
async function listPersonalChannels(
  person: string,
  pipeline: PipelineAudience | undefined,
  { store, channels: { byName, approvals } }: RecipientDeps,
): Promise<string[]> {
  const email = await findActivePersonEmail(store.principals, person);
  const inUse = [...approvals.notify, ...(pipeline?.notify ?? [])];
  const names: string[] = [];
  for (const channel of byName.values()) {
    const { name, shared } = channel;
    if (shared === true) continue;
    const isReachable = usesLinkedAddresses(channel)
      ? (await store.addresses.getActive(name, person)) !== undefined
      : email !== undefined && inUse.includes(name);
    if (isReachable) names.push(name);
  }
  return names;
}

/** Returns the deliveries that tell approvers that what they approved won't run, wherever they were asked. */
export async function followUpDeliveries(
  notification: Notification,
  time: string,
  { byName }: Channels,
  { notifications, requests }: Pick<Store, 'notifications' | 'requests'>,
): Promise<Delivery[]> {
  const hasExpired = notification.class === 'effect_refused' && notification.details['status'] === 'expired';
  if (!hasExpired && !isAboutPlan(notification.class)) return [];
  const state = (await requests.get(notification.subject))?.state;
  const approvers = state?.question?.approval.approvals.map(({ by }) => by) ?? [];
  if (state === undefined || approvers.length === 0 || isHookCall(state.draft?.request.action ?? { kind: '' }))
    return [];
  const earlier = await notifications.listStoredAbout(getApprovalId(state));
  return earlier
    .filter((each) => isDecisionNeeded(each.notification.class))
    .flatMap(({ over }) => over)
    .filter(({ status, channel }) => status === 'sent' && byName.has(channel))
    .filter(({ to }) => to === undefined || approvers.includes(to))
    .map(({ channel, to }) => ({
      notification: { ...notification, to: approvers },
      isToApprovers: true,
      channel,
      time,
      ...omitUndefined({ to }),
    }));
}
