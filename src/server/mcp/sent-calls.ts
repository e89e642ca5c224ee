import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { getMcpPath, readJson, saveJson } from '../../config/mcp/files.ts';
import { sha256Hex } from '../../contract/canonical.ts';

/** The note that a call was sent, and that no client knows its outcome. It has only digests and a time. */
export interface SentCall {
  readonly key: string;
  /** Duplicate calls share it. */
  readonly digest: string;
  /** Calls that differ only in remarks share it. Missing in notes of 0.5.0 and earlier. */
  readonly gist?: string | undefined;
  /** The action that was permitted. */
  readonly id: string;
  /** The digest of the attempt that has received the permit. */
  readonly holder: string;
  readonly sentMs: number;
  /** Set if the server has reported a timeout of its own, which leaves the outcome open. */
  readonly hasErred?: true;
  /** Set if an earlier attempt has sent the call, and the database had lost that. */
  readonly wasLost?: true;
}

/**
 * The notes are files, because a database that is restored forgets what was sent after its backup. A busy tool can
 * return thousands of errors in the week for which they count, so those notes are filed by gist, where no other call
 * has to read them.
 */
export class SentCalls {
  private readonly folder: string;
  private readonly shelf: string;

  constructor(dataFolder: string) {
    this.folder = getMcpPath(dataFolder, 'sent');
    this.shelf = join(this.folder, 'erred');
  }

  /** Of the shelved notes, only returns those with this gist. */
  list(gist?: string): SentCall[] {
    return this.listFolders(gist).flatMap((folder) => readNotes(folder, '.json'));
  }

  get(key: string, gist?: string): SentCall | undefined {
    return this.listFolders(gist).flatMap((folder) => readNotes(folder, `-${key}.json`))[0];
  }

  save(sent: SentCall): void {
    saveJson(join(this.folder, nameNote(sent)), sent);
  }

  /** Files the note of a call whose tool has returned an ordinary error. */
  shelve(sent: SentCall): void {
    if (sent.gist === undefined) return;
    saveJson(join(this.getShelf(sent.gist), nameNote(sent)), sent);
    rmSync(join(this.folder, nameNote(sent)), { force: true });
  }

  remove(call: Pick<SentCall, 'key' | 'digest' | 'gist'>): void {
    for (const folder of this.listFolders(call.gist)) rmSync(join(folder, nameNote(call)), { force: true });
  }

  /** Removes the shelves that haven't changed since a time. */
  removeShelved(beforeMs: number): void {
    for (const folder of listNames(this.shelf).map((name) => join(this.shelf, name))) {
      const changedMs = statSync(folder, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
      if (changedMs < beforeMs) rmSync(folder, { recursive: true, force: true });
    }
  }

  private listFolders(gist: string | undefined): string[] {
    return gist === undefined ? [this.folder] : [this.folder, this.getShelf(gist)];
  }

  private getShelf(gist: string): string {
    return join(this.shelf, toPrefix(gist));
  }
}

function readNotes(folder: string, ending: string): SentCall[] {
  return listNames(folder)
    .filter((name) => name.endsWith(ending))
    .flatMap((name) => (readJson(join(folder, name)) as SentCall | undefined) ?? []);
}

function listNames(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder) : [];
}

function nameNote({ key, digest }: Pick<SentCall, 'key' | 'digest'>): string {
  return `${toPrefix(digest)}-${key}.json`;
}

function toPrefix(digest: string): string {
  return sha256Hex(digest).slice(0, 32);
}
