// The worker reads the pipeline files, and saves them for all other processes. It only saves a file that has changed on
// its own machine, so two workers with different files don't keep replacing each other's version.
import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Config } from '../config/config.ts';
import { digestOf } from '../contract/canonical.ts';
import type { NamedPipeline } from '../contract/run/named-pipeline.ts';
import type { PipelineVersion, SavedPipeline } from '../contract/run/pipeline-version.ts';
import { explainUnknownChannels } from '../notifications/channels.ts';
import { readEventVersion } from '../pipeline/event-pipeline.ts';
import { listPipelineEntries, readNamedPipeline } from '../pipeline/named-pipelines.ts';
import { digestPipeline } from '../pipeline/read-version.ts';
import { readSettled, readFileStamp } from '../pipeline/settled-files.ts';
import type { SavedPipelines } from '../store/approval/access-settings.ts';
import type { Store } from '../store/open.ts';
import { omitUndefined } from '../values/omit-undefined.ts';

const RUN = 'operators';

export interface PipelineFollower {
  /** The named pipelines as this process has last read them. The list is updated in place. */
  readonly named: readonly NamedPipeline[];
  /** Reads all files for a starting worker, which saves them with its other settings. */
  readAll(): Promise<SavedPipelines>;
  /** Saves the files that have changed since. */
  refresh(): Promise<void>;
}

interface FollowerOptions {
  readonly config: Config;
  readonly store: Pick<Store, 'accessSettings' | 'ledger'>;
  readonly onInvalid: (message: string) => void;
}

interface Source {
  readonly file: string;
  /** Missing for the pipeline of a GitHub event. */
  readonly name?: string;
  read(before: PipelineVersion | undefined): Promise<PipelineVersion>;
}

export function followPipelines({ config, store, onInvalid }: FollowerOptions): PipelineFollower {
  const sources = listSources(config);
  const stamps = new Map<Source, string>();
  const entries = listPipelineEntries(config);
  const named: SavedPipeline[] = [...entries];
  let refreshing = Promise.resolve();

  function remember({ name }: Source, version: PipelineVersion): void {
    for (const [index, entry] of entries.entries()) if (entry.name === name) named[index] = { ...entry, ...version };
  }

  async function readSaved({ name, file }: Source): Promise<PipelineVersion | undefined> {
    const { pipelines, eventPipelines } = (await store.accessSettings.getLimits()) ?? {};
    if (name === undefined) return eventPipelines?.find((each) => each.file === file);
    return pipelines?.find((each) => each.name === name);
  }

  async function report(source: Source, version: PipelineVersion): Promise<void> {
    const { file, fault, pipeline } = version;
    // The web server starts these, and may be the only one with their files.
    if (source.name === undefined && pipeline === undefined && !existsSync(file)) return;
    const name = source.name ?? path.basename(file);
    const state = pipeline === undefined ? 'is disabled' : 'keeps its last valid version';
    if (fault !== undefined) onInvalid(`The pipeline ${name} ${state}. ${fault}`);
    await recordVersion({ pipeline: name, source: source.name === undefined ? 'event' : 'name' }, version, store);
  }

  async function refreshSource(source: Source): Promise<void> {
    const stamp = readFileStamp(source.file);
    if (stamp === stamps.get(source)) return;
    const version = await readSettled(source.file, async () => source.read(await readSaved(source)));
    if (version === undefined) return;
    remember(source, version);
    await report(source, version);
    await store.accessSettings.savePipelineVersion(source.name, version);
    stamps.set(source, stamp);
  }

  async function readAtStart(source: Source): Promise<PipelineVersion> {
    stamps.set(source, readFileStamp(source.file));
    const version = await source.read(await readSaved(source));
    remember(source, version);
    await report(source, version);
    return version;
  }

  return {
    named,

    async readAll() {
      const eventPipelines: PipelineVersion[] = [];
      for (const source of sources) {
        const version = await readAtStart(source);
        if (source.name === undefined) eventPipelines.push(version);
      }
      return { pipelines: named, eventPipelines };
    },

    refresh() {
      // One at a time, so that an older version can't be saved last.
      const refreshAll = async (): Promise<void> => {
        for (const source of sources) await refreshSource(source);
      };
      refreshing = refreshing.then(refreshAll, refreshAll);
      return refreshing;
    },
  };
}

function listSources(config: Config): Source[] {
  const validateChannels = (names: readonly string[]): string | undefined =>
    explainUnknownChannels(names, config.notifications);
  const named = listPipelineEntries(config).map((entry): Source => ({
    name: entry.name,
    file: entry.file,
    read: (before) => readNamedPipeline(entry, config, validateChannels, before),
  }));
  const eventFiles = new Set(config.events.github.map(({ run }) => run));
  const ofEvents = [...eventFiles].map((file): Source => ({
    file,
    read: (before) => readEventVersion(file, config, before),
  }));
  return [...named, ...ofEvents];
}

/**
 * Records a version unless it's the last recorded one, so an invalid file alerts once, however often it's saved or the
 * worker restarts. The cause can quote the file, and stays out of the ledger and the alert.
 */
async function recordVersion(
  subject: { readonly pipeline: string; readonly source: 'name' | 'event' },
  { file, pipeline, fault }: PipelineVersion,
  { ledger }: Pick<Store, 'ledger'>,
): Promise<void> {
  const type = fault === undefined ? 'pipeline.stored' : 'pipeline.invalid';
  const version = pipeline && digestPipeline(pipeline);
  const fields = { ...subject, file };
  const [last] = await ledger.listEntries({ run: RUN, fields, beforePosition: Number.MAX_SAFE_INTEGER, limit: 1 });
  if (last?.type === type && last.body['version'] === version) return;
  const body = omitUndefined({ ...fields, version });
  // Workers that see the same change add one entry.
  const entryId = `${RUN}/${type}/${last?.position ?? 0}/${digestOf(body)}`;
  await ledger.append([{ entryId, run: RUN, agent: null, type, time: new Date().toISOString(), body }]);
}
