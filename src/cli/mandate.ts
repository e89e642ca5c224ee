import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { CODE_FOLDER } from '../code-folder.ts';
import { ownValue } from '../values/own-value.ts';
import { renewLauncher } from '../integrations/hook/launcher/renew.ts';
import { toStoredKey } from './stored-key.ts';

// Written by the build, because loading the commands is slow.
const HELP = new URL('cli/help.json', CODE_FOLDER);

/** Runs the command line. */
export async function mandate(): Promise<void> {
  // A reader such as `head` may close the pipe early.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
    process.exit();
  });

  await renewLauncher();
  const words = process.argv.slice(2);
  const key = toStoredKey(words, process.env);
  const text = key === undefined ? undefined : ownValue(await loadStoredOutputs(), key);
  if (text !== undefined) {
    // Without arguments, the help is an error message.
    const isAsked = words.length > 0;
    (isAsked ? process.stdout : process.stderr).write(text);
    process.exitCode = isAsked ? 0 : 2;
    return;
  }
  const { runCommandLine } = await import('./commands.ts');
  const run = (): Promise<void> => runCommandLine(words[0]);
  const project = findProjectFolder();
  if (project === undefined) return run();
  const { runBelowProject, runInProject } = await import('./project/run-in-project.ts');
  await (project === process.cwd() ? runInProject(words, run) : runBelowProject(words, project, run));
}

/** Returns the nearest folder that has a mandate.yaml, from the current one upward. */
function findProjectFolder(): string | undefined {
  try {
    let folder = process.cwd();
    while (!existsSync(path.join(folder, 'mandate.yaml'))) {
      if (folder === path.dirname(folder)) return undefined;
      folder = path.dirname(folder);
    }
    return folder;
  } catch {
    // The current folder has been deleted.
    return undefined;
  }
}

async function loadStoredOutputs(): Promise<Record<string, string>> {
  if (existsSync(HELP)) return JSON.parse(readFileSync(HELP, 'utf8')) as Record<string, string>;
  return (await import('./commands.ts')).listStoredOutputs();
}
