import { rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { createArtifactStore } from '../../store/artifact-store.ts';
import type { Config } from '../../config/config.ts';
import { errorMessage } from '../../contract/text.ts';
import { removeFolder } from '../../files/remove-folder.ts';
import { newId } from '../../lib/new-id.ts';
import { findDuePeriod, type RetentionPeriod } from '../../policy/retention.ts';
import type { Store } from '../../store/open.ts';
import type { PruneOptions, Pruning } from '../../store/operations/retention.ts';
import { listDueWorkspaces, measureFolder } from './workspaces.ts';

const NOTHING = {
  workspaces: 0,
  artifacts: 0,
  runs: 0,
  requests: 0,
  entries: 0,
  sessions: 0,
  notifications: 0,
  proofs: 0,
};
// Enough to find the cause.
const MAX_LISTED = 20;

export interface Pruned {
  readonly counts: typeof NOTHING;
  /** The size of the files. */
  readonly bytes: { workspaces: number; artifacts: number };
  /** Due workspaces that stay, with the first of their folders. */
  readonly kept: { count: number; readonly folders: string[] };
  /** The first files that could not be deleted, with the cause. */
  readonly errors: string[];
}

export interface PruneRequest extends PruneOptions {
  /** The role `worker` prunes rows, and the role `agents`, which writes the folders, files. */
  readonly parts: readonly ('rows' | 'files')[];
  readonly by: string;
}

type Settings = Pick<Config, 'retention' | 'dataFolder'>;

/** Removes what is past its retention, and records the counts in the ledger. */
export async function prune(
  store: Pick<Store, 'pruning' | 'ledger'>,
  settings: Settings,
  request: PruneRequest,
): Promise<Pruned> {
  const { pruning } = store;
  const { parts, isDryRun, nowMs, by } = request;
  const since = await pruning.getDefaultsSince();
  const [workspaces, sessions, content] = (['workspaces', 'sessions', 'content'] as const).map((part) =>
    findDuePeriod(settings.retention, part, since, nowMs),
  );
  const pruner = new FilePruner(pruning, settings.dataFolder, request);
  const { counts } = pruner.result;
  if (parts.includes('files') && workspaces) await pruner.removeWorkspaces(workspaces);
  if (parts.includes('rows') && sessions) Object.assign(counts, await pruning.pruneSessions(sessions, request));
  const periods = [sessions, content].filter((period) => period !== undefined);
  if (parts.includes('rows')) counts.notifications = await pruning.pruneNotifications(periods, request);
  if (parts.includes('rows') && content) {
    counts.entries = await pruning.pruneEntries(content, request);
    counts.requests = await pruning.pruneRequests(content, request);
    counts.runs = await pruning.pruneRuns(content, request, async (digests) => {
      for (const digest of digests) await pruner.removeArtifact(digest, content);
    });
  }
  if (parts.includes('files') && content) await pruner.removeReleasedArtifacts(content);
  if (!isDryRun && Object.values(counts).some((count) => count > 0)) {
    const entry = { entryId: `retention/${newId()}`, run: 'retention', agent: null, time: new Date().toISOString() };
    await store.ledger.append([{ ...entry, type: 'data.pruned', body: { by, ...counts } }]);
  }
  if (!isDryRun && parts.includes('rows')) await pruning.emptyLog();
  return pruner.result;
}

/** Deletes files and counts them. A file that cannot be deleted does not keep the others. */
class FilePruner {
  readonly result: Pruned = {
    counts: { ...NOTHING },
    bytes: { workspaces: 0, artifacts: 0 },
    kept: { count: 0, folders: [] },
    errors: [],
  };
  private readonly pruning: Pruning;
  private readonly dataFolder: string;
  private readonly options: PruneOptions;

  constructor(pruning: Pruning, dataFolder: string, options: PruneOptions) {
    this.pruning = pruning;
    this.dataFolder = dataFolder;
    this.options = options;
  }

  async removeWorkspaces(period: RetentionPeriod): Promise<void> {
    const { kept } = this.result;
    for await (const { folder, isKept } of listDueWorkspaces(this.dataFolder, period, this.pruning)) {
      if (!isKept) await this.remove('workspaces', await measureFolder(folder), () => removeFolder(folder));
      else if ((kept.count += 1) <= MAX_LISTED) kept.folders.push(folder);
    }
  }

  async removeReleasedArtifacts(period: RetentionPeriod): Promise<void> {
    for await (const page of this.pruning.listReleasedArtifacts()) {
      const done: string[] = [];
      for (const { digest, isUsed } of page)
        if (isUsed === 1 || (await this.removeArtifact(digest, period))) done.push(digest);
      if (!this.options.isDryRun) await this.pruning.forgetArtifacts(done);
    }
  }

  /** Returns false if the file stays. */
  async removeArtifact(digest: string, { before }: RetentionPeriod): Promise<boolean> {
    const file = createArtifactStore(path.join(this.dataFolder, 'artifacts')).getArtifactPath(digest);
    const found = await stat(file).catch(() => undefined);
    if (found === undefined) return true;
    // A run stores a file again just before it records its output.
    if (found.mtimeMs >= Date.parse(before)) return false;
    return this.remove('artifacts', found.size, () => rm(file, { force: true }));
  }

  private async remove(part: keyof Pruned['bytes'], size: number, remove: () => Promise<void>): Promise<boolean> {
    const { counts, bytes, errors } = this.result;
    this.options.signal?.throwIfAborted();
    try {
      if (!this.options.isDryRun) await remove();
    } catch (error) {
      if (errors.length < MAX_LISTED) errors.push(errorMessage(error));
      return false;
    }
    counts[part] += 1;
    bytes[part] += size;
    return true;
  }
}
