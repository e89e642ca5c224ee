import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';

const QUESTION =
  'Allow this phone to approve actions that cannot be undone? Its messages go through ntfy.sh, whose operator could then approve them too. [y/N] ';

/**
 * Asks whether a phone may also decide about irreversible actions. Returns undefined if the user leaves without an
 * answer.
 */
export async function askAboutIrreversible(input: Readable, output: Writable): Promise<boolean | undefined> {
  const terminal = createInterface({ input, output, prompt: QUESTION });
  terminal.prompt();
  for await (const line of terminal) return /^y(es)?$/i.test(line.trim());
  return undefined;
}
