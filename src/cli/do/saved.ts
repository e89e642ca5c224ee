import { createHash } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { z } from 'zod';
import { askGit, git, splitEntries, tryGit, type GitCall } from '../../git/git.ts';
import { findDataFolder, prepareDataFolder } from '../../config/data-folder.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { writeDurably } from '../../lib/durable-file.ts';
import { tryParseJson } from '../../values/json.ts';

/** The values of settings by their names after `mandate.`, in lower case. */
export type SavedValues = Readonly<Record<string, readonly string[]>>;

/** Kept in the data folder, because an agent that works in the checkout can write git's configuration. */
const Known = z.object({
  /** What `--save` wrote, or the user confirmed. */
  confirmed: z.record(z.string(), z.array(z.string()).readonly()),
  hasDeclined: z.boolean().optional(),
});
type Known = z.infer<typeof Known>;

const SECTION = 'mandate';

/** The settings for tasks in the git configuration of a checkout. */
export class Saved {
  readonly root: string;
  readonly values: SavedValues;
  readonly #checkout: GitCall;
  readonly #file: string;
  #known: Known;

  private constructor(checkout: GitCall, gitFolder: string, values: SavedValues) {
    this.root = checkout.cwd;
    this.values = values;
    this.#checkout = checkout;
    const name = createHash('sha256').update(gitFolder).digest('hex');
    this.#file = path.join(findDataFolder(process.env), 'repositories', `${name}.json`);
    this.#known = readKnown(this.#file);
  }

  /** Returns undefined outside a repository. */
  static async open(folder: string): Promise<Saved | undefined> {
    const checkout = { env: process.env, cwd: folder, asUser: true };
    const [gitFolder, root = folder, listed] = await Promise.all([
      askGit(['rev-parse', '--path-format=absolute', '--git-common-dir'], checkout),
      askGit(['rev-parse', '--show-toplevel'], checkout),
      askGit(['config', '-z', '--get-regexp', String.raw`^${SECTION}\.`], checkout),
    ]);
    if (gitFolder === undefined) return undefined;
    const values = new Map<string, string[]>();
    for (const entry of splitEntries(listed ?? '')) {
      const [key = '', ...lines] = entry.split('\n');
      const name = key.slice(SECTION.length + 1);
      values.set(name, [...(values.get(name) ?? []), lines.length === 0 ? 'true' : lines.join('\n')]);
    }
    return new Saved({ ...checkout, cwd: root }, gitFolder, Object.fromEntries(values));
  }

  get hasDeclined(): boolean {
    return this.#known.hasDeclined === true;
  }

  isConfirmed(name: string, value: string): boolean {
    return this.#known.confirmed[name.toLowerCase()]?.includes(value) === true;
  }

  /** Replaces settings. An empty list removes one. */
  async write(values: SavedValues): Promise<void> {
    await this.confirm(values);
    for (const [name, list] of Object.entries(values)) {
      const key = `${SECTION}.${name}`;
      // It fails for a setting that does not exist.
      if (name.toLowerCase() in this.values) await tryGit(['config', '--local', '--unset-all', key], this.#checkout);
      for (const value of list) await git(['config', '--local', '--add', key, value], this.#checkout);
    }
  }

  confirm(values: SavedValues): Promise<void> {
    const named = Object.entries(values).map(([name, list]) => [name.toLowerCase(), list]);
    return this.#remember({ confirmed: { ...this.#known.confirmed, ...Object.fromEntries(named) } });
  }

  /** Remembers that the user wants no proposed commands. */
  decline(): Promise<void> {
    return this.#remember({ hasDeclined: true });
  }

  async #remember(more: Partial<Known>): Promise<void> {
    this.#known = { ...this.#known, ...more };
    await prepareDataFolder(findDataFolder(process.env), () => undefined);
    await mkdir(path.dirname(this.#file), { recursive: true, mode: 0o700 });
    await writeDurably(this.#file, JSON.stringify(this.#known), 0o600);
  }
}

function readKnown(file: string): Known {
  return Known.safeParse(tryParseJson(readOptionalText(file))).data ?? { confirmed: {} };
}
