import { keepEarlierFile } from '../../integrations/project-rules/fallback.ts';
import { takeOverEarlierCalls } from '../../server/mcp/earlier-calls.ts';
import type { Store } from '../../store/open.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { printToStderr } from '../output.ts';

/** Moves stored data from files of the data folder into the migrated database. Must finish before any call is judged. */
export async function convertDataFolder(dataFolder: string, store: Store): Promise<void> {
  await takeOverEarlierCalls(dataFolder, store);
  const kept = await keepEarlierFile(dataFolder, store);
  if (kept !== undefined) printToStderr(escapeControls(kept));
}
