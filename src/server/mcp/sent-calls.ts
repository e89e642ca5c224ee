import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { getMcpPath, readJson, saveJson } from '../../config/mcp/files.ts';
import { sha256Hex } from '../../contract/canonical.ts';

/** The note that a call was sent, and that no client has its final answer. It has only digests and a time. */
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
  /** Set if the server has answered with an error that leaves the outcome open. */
  readonly hasErred?: true;
  /** Set if an earlier attempt has sent the call, and the database had lost that. */
  readonly wasLost?: true;
}

/** The notes are files, because a database that is restored forgets what was sent after its backup. */
export class SentCalls {
  private readonly folder: string;

  constructor(dataFolder: string) {
    this.folder = getMcpPath(dataFolder, 'sent');
  }

  list(): SentCall[] {
    return this.read(() => true);
  }

  get(key: string): SentCall | undefined {
    return this.read((name) => name.endsWith(`-${key}.json`))[0];
  }

  save(sent: SentCall): void {
    saveJson(this.getFile(sent), sent);
  }

  remove(call: Pick<SentCall, 'key' | 'digest'>): void {
    rmSync(this.getFile(call), { force: true });
  }

  private read(isWanted: (name: string) => boolean): SentCall[] {
    return (existsSync(this.folder) ? readdirSync(this.folder) : [])
      .filter((name) => name.endsWith('.json') && isWanted(name))
      .flatMap((name) => (readJson(join(this.folder, name)) as SentCall | undefined) ?? []);
  }

  private getFile({ key, digest }: Pick<SentCall, 'key' | 'digest'>): string {
    return join(this.folder, `${toPrefix(digest)}-${key}.json`);
  }
}

function toPrefix(digest: string): string {
  return sha256Hex(digest).slice(0, 32);
}
