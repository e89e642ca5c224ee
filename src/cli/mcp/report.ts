import { errorMessage } from '../../contract/text.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { EXIT } from '../errors.ts';
import { printToStderr } from '../output.ts';

export const HOOKS_INSTEAD =
  "Hooks can govern calls to an unwrapped server, which keeps using the client's own login. Add them with: mandate init";

/** Reports a failure and continues, so that one file or server does not hold back the others. */
export function attempt<Result>(what: string, work: () => Result): Result | undefined {
  try {
    return work();
  } catch (error) {
    printFailure(`${what}: ${errorMessage(error)}.`);
    return undefined;
  }
}

export function printFailure(text: string): void {
  printToStderr(escapeControls(text));
  process.exitCode = EXIT.failed;
}

export function print(line: string): void {
  process.stdout.write(`${escapeControls(line)}\n`);
}
