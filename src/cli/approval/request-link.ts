import type { Config } from '../../config/config.ts';
import { withOptionalStore } from '../access/store.ts';
import { findRunningPageServer } from '../setup/running-server.ts';

/** Returns the address of a request, or undefined without a page. At a terminal, the local page's link signs in. */
export async function findRequestLink(requestId: string, config: Config): Promise<string | undefined> {
  const path = `/requests/${encodeURIComponent(requestId)}`;
  const remote = config.url ?? config.page.url;
  if (remote !== undefined) return `${remote.replace(/\/$/, '')}${path}`;
  const page = (await findRunningPageServer(config.dataFolder))?.page;
  // Agents could find a link that signs in if it were written to a file.
  if (page === undefined || !process.stderr.isTTY) return page && `${page}${path}`;
  const { createPageLink } = await import('../setup/serve.ts');
  const shown = await withOptionalStore(config, (store) => createPageLink(page, config, store));
  return shown?.signIn?.replace('#', `?next=${path}#`) ?? `${page}${path}`;
}
