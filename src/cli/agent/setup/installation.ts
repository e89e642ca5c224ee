import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Addition } from '../../../integrations/adapters/shared/json-hooks.ts';
import { listHookedProjects, PROJECTS_FILE } from '../../../integrations/coding-judge/hook/initialized.ts';
import { HOOK_FOLDER } from '../../../integrations/hook/hook-server.ts';
import { readSettings } from './client-settings.ts';

/** A file that `init` writes. `before` is undefined when it does not exist yet. */
export interface PlannedFile {
  readonly file: string;
  readonly before: string | undefined;
  readonly after: string;
  /** Set for a person's own file that comes back, which `--undo` must not remove. */
  readonly isPersons?: true;
}

/** A file that `init` has written, with what `--undo` needs to restore it exactly. */
export interface WrittenFile extends Addition {
  /** Whether the file's folder is new, too. */
  readonly isNewFolder: boolean;
}

export interface Installation {
  readonly files: Readonly<Record<string, WrittenFile>>;
  /** The repositories that rely on the hooks in the home folder. */
  readonly projects: readonly string[];
}

const FILES = 'installed.json';

export function readInstallation(dataFolder: string): Installation {
  const read = (name: string): unknown => JSON.parse(readSettings(join(dataFolder, HOOK_FOLDER, name)) || 'null');
  const files = (read(FILES) ?? {}) as Installation['files'];
  const recorded = (read(PROJECTS_FILE) as string[] | null) ?? [];
  // The hook itself adds the new path of a project that has moved.
  const hooked = listHookedProjects(join(dataFolder, HOOK_FOLDER));
  return { files, projects: [...new Set([...recorded, ...hooked])] };
}

export function saveInstallation(dataFolder: string, { files, projects }: Installation): void {
  const folder = join(dataFolder, HOOK_FOLDER);
  if (!existsSync(folder)) return;
  // Settings can contain credentials, so only this user may read the copies.
  writeFileSync(join(folder, FILES), JSON.stringify(files), { mode: 0o600 });
  writeFileSync(join(folder, PROJECTS_FILE), JSON.stringify(projects), { mode: 0o600 });
}

/** Records the changes for `--undo`, and writes the files. */
export function applyChanges(dataFolder: string, project: string, changes: readonly PlannedFile[]): void {
  const installation = readInstallation(dataFolder);
  const files = { ...installation.files };
  for (const { file, before, after } of changes.filter(({ isPersons }) => isPersons !== true)) {
    const earlier = files[file];
    // After a second change, the first text is still the one to restore.
    const first = earlier !== undefined && earlier.after === before ? earlier.before : (before ?? null);
    const isNewFolder = earlier?.isNewFolder ?? !existsSync(dirname(file));
    files[file] = { before: first, after, isNewFolder };
  }
  saveInstallation(dataFolder, { files, projects: [...new Set([...installation.projects, project])] });
  for (const { file, after } of changes) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, after);
  }
}
