import type { Context } from '../../../judge/context.ts';

// The limit for all files of one call.
const MAX_READ_LENGTH = 4_000_000;

/** The files that a simulation sees: those of the machine, and those that the call itself has written. */
export class Files {
  readonly project: string;
  readonly #disk: Pick<Context, 'readFile' | 'listFolders' | 'findRepository'>;
  readonly #written = new Map<string, string>();
  readonly #read = new Map<string, string | undefined>();
  #readLength = 0;

  constructor(context: Pick<Context, 'project' | 'readFile' | 'listFolders' | 'findRepository'>) {
    this.project = context.project;
    this.#disk = context;
  }

  read(path: string): string | undefined {
    if (this.#written.has(path)) return this.#written.get(path);
    if (!this.#read.has(path) && this.#readLength < MAX_READ_LENGTH) {
      const text = this.#disk.readFile?.(path);
      this.#read.set(path, text);
      this.#readLength += text?.length ?? 0;
    }
    return this.#read.get(path);
  }

  write(path: string, text: string): void {
    this.#written.set(path, text);
  }

  /** Returns the text that earlier commands of the call have written to a file. */
  getWrittenText(path: string): string | undefined {
    return this.#written.get(path);
  }

  /** Returns the checkout whose history a worktree shares. */
  findMainCheckout(folder: string): string | undefined {
    return this.#disk.findRepository?.(folder)?.main;
  }

  listFolders(folder: string): readonly string[] {
    const written = [...this.#written.keys()]
      .filter((path) => path.startsWith(`${folder}/`))
      .flatMap((path) => /^[^/]+(?=\/)/.exec(path.slice(folder.length + 1)) ?? []);
    return [...new Set([...written, ...(this.#disk.listFolders?.(folder) ?? [])])];
  }
}
