import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import type { McpEntry } from '../../integrations/adapters/shared/mcp.ts';
import { removeLogins } from '../../config/mcp/logins.ts';
import { identifyServer, listWrappedFiles, removeWrappedFile, type WrappedFile } from '../../config/mcp/wrapped.ts';
import { readRegularFile } from '../../files/read-file.ts';
import { CLIENT_FORMATS, startsMandate } from './clients.ts';
import { removeLocalEntries } from './local-settings.ts';
import { attempt, print } from './report.ts';
import { readEntries, writeEntry } from './settings-file.ts';

/** Restores settings files, and reports each one with its path below `project`, or else its whole path. */
export function unwrapFiles(files: readonly WrappedFile[], dataFolder: string, project?: string): void {
  for (const wrapped of files) {
    const { file, local } = wrapped;
    const name = local?.file ?? (project === undefined ? file : relative(project, file));
    attempt(`${name} was not restored`, () => {
      if (local === undefined) restoreSettings(wrapped);
      else removeLocalEntries(local, wrapped);
      removeWrappedFile(dataFolder, wrapped);
      signOut(wrapped, dataFolder);
      print(`${name} restored`);
    });
  }
}

function restoreSettings(wrapped: WrappedFile): void {
  const { file, before, project } = wrapped;
  if (!existsSync(project))
    throw new Error('its project is gone. If you moved it, run this in its new folder: mandate mcp wrap --undo');
  mkdirSync(dirname(file), { recursive: true });
  // A deleted file comes back, because Mandate has the only copy of its credentials.
  writeFileSync(file, existsSync(file) ? unwrap(wrapped, readRegularFile(file)) : Buffer.from(before, 'base64'));
}

/** Deletes the tokens of a file's servers, unless the file of another client still needs them. */
function signOut(restored: WrappedFile, dataFolder: string): void {
  const listIds = ({ servers, project }: WrappedFile): string[] => servers.map((each) => identifyServer(each, project));
  const needed = listWrappedFiles(dataFolder).flatMap(listIds);
  for (const id of listIds(restored)) if (!needed.includes(id)) removeLogins(dataFolder, id);
}

/** Returns the original bytes. If the file was edited since, restores only the entries that still start Mandate. */
export function unwrap({ file, client, entries, before, after }: WrappedFile, current: Buffer): Buffer {
  if (current.toString('base64') === after) return Buffer.from(before, 'base64');
  const place = { file, field: CLIENT_FORMATS.find((format) => format.client === client)?.field ?? '' };
  const text = current.toString();
  const own = [...readEntries(place, text)].filter(
    ([name, entry]) => Object.hasOwn(entries, name) && startsMandate(entry),
  );
  if (own.length === 0) return current;
  return Buffer.from(
    own.reduce(
      (rest, [name]) => writeEntry(place, rest, name, (entries[name] ?? undefined) as McpEntry | undefined),
      text,
    ),
  );
}
