import { existsSync, readFileSync } from 'node:fs';
import { CODE_FOLDER } from '../code-folder.ts';
import { ownValue } from '../contract/own-value.ts';

// Written by the build, because loading the commands is slow.
const HELP = new URL('cli/help.json', CODE_FOLDER);

/** Runs the command line. */
export async function mandate(): Promise<void> {
  // A reader such as `head` may close the pipe early.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
    process.exit();
  });

  const words = process.argv.slice(2);
  const texts = existsSync(HELP) ? (JSON.parse(readFileSync(HELP, 'utf8')) as Record<string, string>) : {};
  const text = ownValue(texts, words.join(' '));
  if (text !== undefined) {
    // Without arguments, the help is an error message.
    const isAsked = words.length > 0;
    (isAsked ? process.stdout : process.stderr).write(text);
    process.exitCode = isAsked ? 0 : 2;
    return;
  }
  const { runCommandLine } = await import('./commands.ts');
  await runCommandLine(words[0]);
}
