import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { McpEntry } from '../../integrations/adapters/shared/mcp.ts';
import { saveWrappedFile, type WrappedFile } from '../../config/mcp/wrapped.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { getLauncherWords, installLauncher } from '../../integrations/hook/launcher/install.ts';
import { confirmChanges } from '../confirm.ts';
import { CLIENT_FORMATS } from './clients.ts';
import { attempt, print } from './report.ts';
import { readEntries, writeEntry } from './settings-file.ts';

/** Offers to start the servers that version 0.3 has wrapped through the launcher. Returns whether a file has changed. */
export async function offerLauncher(files: readonly WrappedFile[], dataFolder: string, yes: boolean): Promise<boolean> {
  const changes = files.flatMap((wrapped) => {
    const before = wrapped.local === undefined ? readOptionalText(wrapped.file) : '';
    const after = useLauncher(wrapped, before, getLauncherWords(dataFolder));
    return after === before ? [] : [{ wrapped, before, after, name: relative(wrapped.project, wrapped.file) }];
  });
  if (changes.length === 0) return false;
  for (const { name } of changes)
    print(`  ${name}: its servers will stop working if you switch Node versions or upgrade Mandate`);
  if (!yes && !(await confirmChanges("Start them through Mandate's launcher?"))) return false;
  for (const note of installLauncher(dataFolder)) print(note);
  for (const { wrapped, before, after, name } of changes) {
    attempt(`${name} was not changed`, () => {
      const isUntouched = Buffer.from(before).toString('base64') === wrapped.after;
      if (isUntouched) saveWrappedFile(dataFolder, { ...wrapped, after: Buffer.from(after).toString('base64') });
      writeFileSync(wrapped.file, after);
      print(`${name} changed`);
    });
  }
  return true;
}

function useLauncher({ file, client, entries }: WrappedFile, text: string, launcher: readonly string[]): string {
  const place = { file, field: CLIENT_FORMATS.find((format) => format.client === client)?.field ?? '' };
  try {
    let changed = text;
    for (const [name, entry] of readEntries(place, text)) {
      const next = Object.hasOwn(entries, name) ? replaceStart(entry, launcher) : undefined;
      if (next !== undefined) changed = writeEntry(place, changed, name, next);
    }
    return changed;
  } catch {
    // Wrapping reports a file that cannot be read.
    return text;
  }
}

/** Version 0.3 wrote `mandate`, or the paths of its Node and its program. */
function replaceStart(entry: McpEntry, launcher: readonly string[]): McpEntry | undefined {
  const old = [entry['command'], entry['args'] ?? []].flat().map(String);
  const start = old[0] === 'mandate' ? 1 : 2;
  const isEarlier = old[start] === 'mcp' && (start === 1 || /bin[/\\]mandate\.js$/.test(old[1] ?? ''));
  if (!isEarlier) return undefined;
  const words = [...launcher, ...old.slice(start)];
  const [command, ...args] = words;
  return Array.isArray(entry['command']) ? { ...entry, command: words } : { ...entry, command, args };
}
