import { z } from 'zod';
import { summarizeIssues } from '../../contract/issues.ts';
import { errorMessage } from '../../contract/text.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { EXIT } from '../errors.ts';
import { printToStderr } from '../output.ts';

/** Reports a failure and continues, so that one file or server does not hold back the others. */
export function attempt<Result>(what: string, work: () => Result, input?: unknown): Result | undefined {
  try {
    return work();
  } catch (error) {
    printFailure(`${what}: ${error instanceof z.ZodError ? summarizeIssues(error, input) : errorMessage(error)}.`);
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
