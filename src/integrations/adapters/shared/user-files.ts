import { copyFile, mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { constants, existsSync } from 'node:fs';
import { parse } from 'jsonc-parser';
import { followLinks } from '../../../files/inside.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { containsMandateHook } from '../../../files/hook/folder.ts';
import type { ClientTurn } from './task.ts';

/** Returns the settings in a JSON file that may have comments, or an empty object. */
export function readJsonSettings(file: string): unknown {
  return (parse(readOptionalText(file)) as unknown) ?? {};
}

/**
 * Fills a folder with links to the user's files, so that the client has the user's login and instructions but keeps its
 * sessions apart. Settings are copied, because clients rewrite them. Returns what the links lead to, which may lie in a
 * hidden checkout of the user's settings.
 */
export async function mirrorFolder(
  own: string,
  mirror: string,
  { link, copy }: { readonly link: RegExp; readonly copy?: RegExp },
): Promise<string[]> {
  const linked: string[] = [];
  await mkdir(mirror, { recursive: true });
  for (const name of await readdir(own).catch(() => [])) {
    const [from, to] = [path.join(own, name), path.join(mirror, name)];
    const isCopied = copy?.test(name) === true;
    if ((!isCopied && !link.test(name)) || !existsSync(from)) continue;
    await rm(to, { recursive: true, force: true });
    await (isCopied ? copyFile(from, to, constants.COPYFILE_EXCL) : symlink(followLinks(from), to));
    if (!isCopied) linked.push(from);
  }
  return linked;
}

/** Writes a file in a folder that the agent can write, where it may have left a link to another file. */
export async function recreateFile(file: string, text: string): Promise<void> {
  await rm(file, { recursive: true, force: true });
  await writeFile(file, text, { flag: 'wx', mode: 0o600 });
}

/** Returns the names in one field of some settings. */
export function listKeys(settings: unknown, field: string): string[] {
  const value: unknown = typeof settings === 'object' && settings !== null ? Reflect.get(settings, field) : undefined;
  return typeof value === 'object' && value !== null ? Object.keys(value) : [];
}

/** Returns a phrase such as `MCP servers (github, sentry)`. */
export function withNames(kind: string, names: readonly string[]): string {
  return names.length === 0 ? kind : `${kind} (${[...new Set(names)].join(', ')})`;
}

/** Turns off the hooks of `mandate init` in a copy of the user's settings. They cannot start in the sandbox. */
export function disableOwnHooks(text: string): string {
  return text.replaceAll(/"(?:[^"\\\n]|\\.)*"/g, (value) => (containsMandateHook(value) ? '"true"' : value));
}

/**
 * Adds the definition of the user's command that a task starts with. The client would run the shell commands in it
 * without asking its hook, so the model gets it as text. `listFiles` returns the places of a command, the first one counts.
 */
export function addCommand({ objective, prompt }: ClientTurn, listFiles: (name: string) => string[]): string {
  const [, name, args = ''] = /^\/([\w:-]+)(?:\s+(.*))?$/s.exec(objective) ?? [];
  const text = name && listFiles(name.replaceAll(':', '/')).map(readOptionalText).find(Boolean);
  if (!text) return prompt;
  const filled = text.replaceAll(/\$ARGUMENTS|\{\{args\}\}/g, () => args);
  return `# The user's command /${name}\n\nThe task starts with this command. Run the shell commands in it yourself.\n\n${filled}\n\n${prompt}`;
}
