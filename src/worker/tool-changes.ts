import type { ToolChange } from '../kinds/tool-servers.ts';
import type { Ledger } from '../store/ledger.ts';

const RUN = 'operators';

/** Records that a tool differs from its pin, which alerts operators. All executors together record each change once. */
export async function recordToolChange({ tool, digest }: ToolChange, ledger: Pick<Ledger, 'append'>): Promise<void> {
  const entryId = `${RUN}/tool.changed/${digest}`;
  const time = new Date().toISOString();
  await ledger.append([{ entryId, run: RUN, agent: null, type: 'tool.changed', time, body: { tool } }]);
}
