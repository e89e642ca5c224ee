import { findDataFolder } from '../config/data-folder.ts';
import { hasInstalledHooks } from '../files/hook/installed.ts';

/** The key of the help that also leads to coding agents. No command line has this spelling. */
export const HELP_WITH_HOOKS = '--help, with hooks';

/** Returns the usual spelling of a command line whose output may be stored. */
export function toStoredKey(words: readonly string[], env: NodeJS.ProcessEnv): string | undefined {
  const isHelp = (word: string): boolean => word === '--help' || word === '-h';
  if (words.every((word) => isHelp(word) || word === 'help' || word === '--all')) {
    if (words.includes('--all')) return '--help --all';
    return usesCodingAgents(env) ? HELP_WITH_HOOKS : '--help';
  }
  if (words[0] === 'help') return [...words.slice(1), '--help'].join(' ');
  if (isHelp(words.at(-1) ?? '')) return [...words.slice(0, -1), '--help'].join(' ');
  const line = words.join(' ');
  if (line === '--version' || line === '-V') return '--version';
  return words[0] === 'completion' ? line : undefined;
}

function usesCodingAgents(env: NodeJS.ProcessEnv): boolean {
  try {
    return hasInstalledHooks(findDataFolder(env));
  } catch {
    // The user has no home folder, as in some containers.
    return false;
  }
}
