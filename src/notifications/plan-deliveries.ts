import { isForApprovers, LOG_CHANNEL, type Delivery, type Notification } from '../contract/notification.ts';
import {
  concernsOwners,
  concernsPipeline,
  needsOperator,
  outlineAlert,
  outlineForApprovers,
} from '../policy/notification/concern.ts';
import type { Store } from '../store/open.ts';
import { isReserved, isSharedPlace, mayReceive, type PipelineAudience } from './audience.ts';
import {
  approverDeliveries,
  createRouteDeliveries,
  followUpDeliveries,
  listActiveOwners,
  listOperators,
  ownerDeliveries,
  runEndDeliveries,
  type DeliveryAttempts,
  type RecipientDeps,
} from './recipients.ts';
import { findRoute, hasOwnAudience, narrowRoute, type NoticeRoute } from './route.ts';

export interface OutgoingNotice extends DeliveryAttempts {
  /** With its recipients. */
  readonly notification: Notification;
  readonly pipeline: PipelineAudience | undefined;
  /** Set if it's the end of a run that was passed on to operators. */
  readonly isPassedOn: boolean;
  readonly time: string;
}

type PlanDeps = RecipientDeps & { readonly store: Pick<Store, 'requests'> };

/** Returns all deliveries of a notification. If several have the same destination, the first one counts. */
export async function planDeliveries(
  sending: OutgoingNotice,
  deps: PlanDeps,
): Promise<{ readonly route: NoticeRoute; readonly deliveries: readonly Delivery[] }> {
  const { notification, pipeline, haveFailed, isPassedOn, time } = sending;
  const { store, channels } = deps;
  const general = await findRoute(notification, deps);
  const route = narrowRoute(general, notification, pipeline, deps);
  const over = haveFailed ? [...new Set([...route.channels, LOG_CHANNEL])] : route.channels;
  // A run's end that was passed on to operators is still retried for its requester.
  const isUnrouted = route.isDefault || isPassedOn;
  const whole = [
    ...createRouteDeliveries(notification, over, time, channels),
    ...(await approverDeliveries(notification, over, time, channels, store)),
    ...(isUnrouted ? await runEndDeliveries(notification, pipeline, time, deps) : []),
    ...(await ownerDeliveries(notification, pipeline, time, deps)),
    ...(await followUpDeliveries(notification, time, channels, store)),
  ].filter(({ channel }) => mayReceive(channel, pipeline, deps));
  return { route, deliveries: [...whole, ...(await outlineDeliveries(sending, general, deps))] };
}

/** Reports a problem, without any content, in the shared channels that mustn't get the whole alert. */
async function outlineDeliveries(sending: OutgoingNotice, general: NoticeRoute, deps: PlanDeps): Promise<Delivery[]> {
  const { notification, pipeline, haveFailed, time } = sending;
  if (isForApprovers(notification.class)) return [];
  const listed = await listOutlineChannels(sending, general, deps);
  const channels = listed.filter((channel) => isSharedPlace(channel, deps) && !isReserved(channel, deps));
  if (channels.length === 0) return [];

  const { id, class: its, severity, run, agent, subject } = notification;
  const to = await listOperators(deps);
  return channels.flatMap((channel): Delivery[] => {
    const isStandIn = !general.channels.includes(channel) && deps.channels.outlinesTo?.includes(channel) === true;
    const outline = (isStandIn ? outlineForApprovers : outlineAlert)(notification, pipeline?.name);
    if (outline === undefined) return [];
    const outlined = { id, class: its, severity, run, agent, subject, to, ...outline };
    const reported = concernsPipeline(notification) && haveFailed ? addFailure(outlined, sending) : outlined;
    return [{ notification: reported, channel, time, isOutline: true }];
  });
}

async function listOutlineChannels(sending: OutgoingNotice, general: NoticeRoute, deps: PlanDeps): Promise<string[]> {
  const { notification, pipeline, haveFailed, tried, isPassedOn } = sending;
  const isOwn = hasOwnAudience(notification.class);
  const alerts = isOwn ? await findRoute({ class: 'run_failed' }, deps) : general;
  // Few people read the log, so the approvers' channels stand in until someone chooses where alerts go.
  const standIns = alerts.isDefault ? (deps.channels.outlinesTo ?? []) : [];
  const announced = isOwn && !isPassedOn ? [] : standIns;
  if (pipeline?.notify === undefined) return [...announced];

  const lacksOwner = concernsOwners(notification) && (await listActiveOwners(pipeline, deps)).length === 0;
  const isWanted = needsOperator(notification) || lacksOwner || isPassedOn;
  const wanted = isWanted ? [...general.channels, ...announced] : [];

  // If nobody has been reached, the pipeline's channel is broken. A fallback that has been tried must stay due.
  const isDue = (name: string): boolean => haveFailed || tried.some(({ channel }) => channel === name);
  return [...wanted, ...[...alerts.channels, ...standIns].filter(isDue)];
}

function addFailure(outlined: Notification, { tried }: DeliveryAttempts): Notification {
  const failed = [...new Set(tried.map(({ channel }) => channel))].join(', ');
  return { ...outlined, message: `A message couldn't be delivered over ${failed}. ${outlined.message}` };
}
