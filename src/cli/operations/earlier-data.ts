import type { Config } from '../../config/config.ts';
import type { Store } from '../../store/open.ts';
import { listDueWorkspaces, measureFolder } from '../../worker/retention/workspaces.ts';
import { formatBytes } from './bytes.ts';

/** Describes the data of earlier releases that stays because its retention is not set. Undefined if there is none. */
export async function describeEarlierData(
  { pruning }: Store,
  { retention, dataFolder }: Config,
): Promise<{ readonly detail: string; readonly todo: string } | undefined> {
  const since = await pruning.getDefaultsSince();
  const { runs, requests, sessions, notifications } = await pruning.countBefore(since);
  let [workspaces, bytes] = [0, 0];
  if (retention.workspaces === undefined) {
    for await (const { folder } of listDueWorkspaces(dataFolder, { from: '', before: since }, pruning)) {
      workspaces += 1;
      bytes += await measureFolder(folder);
    }
  }
  const parts = (
    [
      ['workspaces', '7d', workspaces, `${workspaces} workspaces (${formatBytes(bytes)})`],
      ['sessions', '30d', sessions + notifications, `${sessions} sessions, ${notifications} notifications`],
      ['content', '400d', runs + requests, `${runs} runs, ${requests} requests`],
    ] as const
  ).filter(([part, , count]) => retention[part] === undefined && count > 0);
  if (parts.length === 0) return undefined;
  return {
    detail: `Data from an earlier release isn't being pruned: ${parts.map(([, , , text]) => text).join(', ')}`,
    todo: `to prune it, add to the configuration file: retention: { ${parts.map(([part, time]) => `${part}: ${time}`).join(', ')} }`,
  };
}
