import { relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { McpEntry } from '../../integrations/adapters/shared/mcp.ts';
import type { WrappedFile, WrappedServer } from '../../config/mcp/wrapped.ts';
import { errorMessage } from '../../contract/text.ts';
import { CLIENT_FORMATS } from './clients.ts';

/** Returns a sentence for each server of which an earlier version has dropped a field, such as its scopes. */
export function describeOutdated(wrapped: WrappedFile): string[] {
  return wrapped.servers.flatMap((server) => {
    const loss = findLoss(server, wrapped);
    const place = `${relative(wrapped.project, wrapped.file)}: ${server.name}`;
    return loss === undefined
      ? []
      : [`${place} was wrapped by an earlier version, and ${loss}. Run: mandate mcp wrap --undo && mandate mcp wrap`];
  });
}

function findLoss({ name, launch }: WrappedServer, { client, entries }: WrappedFile): string | undefined {
  try {
    const current =
      CLIENT_FORMATS.find((format) => format.client === client)?.read(entries[name] as McpEntry) ?? launch;
    if (
      'url' in current &&
      'url' in launch &&
      current.oauth !== undefined &&
      !isDeepStrictEqual(current.oauth, launch.oauth)
    )
      return 'ignores its OAuth settings, so its login may permit more than they do';
    return current.startSeconds === launch.startSeconds ? undefined : 'ignores its time limit';
  } catch (error) {
    return `would not be wrapped now: ${errorMessage(error)}`;
  }
}
