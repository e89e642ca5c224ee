import { createInterface } from 'node:readline/promises';
import { usageError } from './errors.ts';

/** Asks before files are changed. Enter means yes. Throws a usage error without a terminal. */
export async function confirmChanges(question: string): Promise<boolean> {
  if (!process.stdin.isTTY)
    throw usageError('No terminal is available to confirm the changes. Add --yes to write the files.');
  return /^(?:y(?:es)?)?$/i.test(await askLine(`${question} [Y/n]`));
}

/** Returns the line that a person types. */
export async function askLine(question: string): Promise<string> {
  const reader = createInterface({ input: process.stdin, output: process.stdout });
  const answer = await reader.question(`${question} `);
  reader.close();
  return answer.trim();
}

/** Asks a question whose prompt names the default. Returns undefined if the user ends the input, as with Ctrl-C. */
export async function askYesOrNo(prompt: string, byDefault: boolean): Promise<boolean | undefined> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr, prompt });
  terminal.prompt();
  try {
    for await (const line of terminal) return line.trim() === '' ? byDefault : /^y(?:es)?$/i.test(line.trim());
    return undefined;
  } finally {
    terminal.close();
  }
}
