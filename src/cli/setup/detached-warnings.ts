import type { Config } from '../../config/config.ts';
import { loadConfiguredKinds } from '../../config/kinds.ts';
import { readKinds } from '../../rules/view.ts';
import { listStartWarnings } from '../../worker/start-warnings.ts';
import { withOptionalStore } from '../access/store.ts';
import { printWarnings } from '../output.ts';

/** Repeats the warnings of a server that has started in the background, which only reach its log. */
export async function printDetachedWarnings(config: Config): Promise<void> {
  // A module could keep this process alive, for example with a database connection.
  await loadConfiguredKinds({ kinds: config.kinds.filter((kind) => 'activity' in kind) });
  const warnings = await withOptionalStore(config, async (store) =>
    listStartWarnings(config, store, await readKinds(store)),
  );
  printWarnings(warnings ?? []);
}
