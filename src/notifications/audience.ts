// A shared channel that a named pipeline lists under `notify` belongs to that pipeline: it gets nothing from other jobs,
// and the pipeline's content goes to no other shared channel. Every delivery passes `mayReceive`, on every attempt, so
// the current configuration applies to waiting runs and to retries.
import { LOG_CHANNEL, MAIL_CHANNEL, type Notification } from '../contract/notification.ts';
import type { PipelineEntry } from '../contract/run/named-pipeline.ts';
import { findRefusedPipeline } from '../policy/notification/concern.ts';
import { hasNamedPipeline } from '../policy/run/record.ts';
import type { Store } from '../store/open.ts';
import type { Channels } from './channels.ts';

/** Who hears of a named pipeline's runs. */
export type PipelineAudience = Pick<PipelineEntry, 'name' | 'notify' | 'owners'>;

export interface AudienceDeps {
  readonly channels: Pick<Channels, 'byName'>;
  readonly namedPipelines?: readonly PipelineAudience[] | undefined;
}

type RunAudienceDeps = AudienceDeps & { readonly store: Pick<Store, 'runs'> };

/** If the entry is gone, nothing says who may read about the pipeline's runs, so no shared channel does. */
export function getPipelineAudience(name: string, { namedPipelines = [] }: AudienceDeps): PipelineAudience {
  return namedPipelines.find((each) => each.name === name) ?? { name, notify: [] };
}

/** Returns undefined unless the run was started by name, or continues one that was. Any file can have any name. */
export async function findRunAudience(runId: string, deps: RunAudienceDeps): Promise<PipelineAudience | undefined> {
  const run = await deps.store.runs.get(runId);
  return run && hasNamedPipeline(run) ? getPipelineAudience(run.request.pipeline.name, deps) : undefined;
}

export async function findNotificationAudience(
  notification: Notification,
  deps: RunAudienceDeps,
): Promise<PipelineAudience | undefined> {
  const refused = findRefusedPipeline(notification);
  return refused === undefined ? findRunAudience(notification.run, deps) : getPipelineAudience(refused, deps);
}

/** Returns whether a channel has readers whom Mandate doesn't choose. Only operators read the log. */
export function isSharedPlace(channel: string, { channels }: AudienceDeps): boolean {
  // In a private Mandate for tests, a shared channel stands in for mail.
  return channel !== LOG_CHANNEL && channel !== MAIL_CHANNEL && channels.byName.get(channel)?.shared === true;
}

/** Returns whether a channel belongs to any named pipeline. */
export function isReserved(channel: string, deps: AudienceDeps): boolean {
  const { namedPipelines = [] } = deps;
  return isSharedPlace(channel, deps) && namedPipelines.some(({ notify }) => notify?.includes(channel));
}

/** Returns whether a channel may get the content of a job. `pipeline` is undefined for jobs that aren't named. */
export function mayReceive(channel: string, pipeline: PipelineAudience | undefined, deps: AudienceDeps): boolean {
  if (pipeline?.notify === undefined) return !isReserved(channel, deps);
  return pipeline.notify.includes(channel) || !isSharedPlace(channel, deps);
}
