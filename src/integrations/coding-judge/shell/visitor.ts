import type { Scope } from './scope.ts';

/** A program that a call would run, with its variables and quotes expanded as far as possible. */
export interface Invocation {
  /** Where file names ignore case, the name of the program is in lower case: `Git push` runs git. */
  readonly words: readonly string[];
  readonly writtenWords: readonly string[];
  /** The standard input. Empty if it is unknown. */
  readonly input: string;
  readonly scope: Scope;
  /** Returns the text that earlier commands of the call have written to a file. */
  readonly getWrittenText: (path: string) => string | undefined;
  /** Whether the program only runs another one, which is reported separately. */
  readonly isCarrier: boolean;
}

/** A file that the shell itself writes: `> file`. */
export interface ShellWrite {
  readonly path: string;
  readonly appends: boolean;
  readonly content: string;
  readonly scope: Scope;
}

export interface Visitor {
  onProgram(invocation: Invocation): void;
  onFileWrite(write: ShellWrite): void;
  /** Receives the absolute path after `<`, before the commands that get its content. */
  onFileRead?(path: string): void;
  /** Receives code of another language, such as that of `python -c`. */
  onCode(language: string, text: string, scope: Scope): void;
  onForkBomb?(): void;
  onUnreadablePart(why: string): void;
  onSyntaxError(message: string): void;
}
