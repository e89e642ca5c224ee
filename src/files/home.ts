import { homedir } from 'node:os';
import { join } from 'node:path';

const NO_HOME = '/nonexistent';

/** Returns the user's home folder. A container's user may have none, and then gets a path at which nothing exists. */
export function getHomeFolder(): string {
  try {
    return homedir() || NO_HOME;
  } catch {
    return NO_HOME;
  }
}

/** Replaces `~` at the beginning of a path with the user's home folder, as a shell does. */
export function expandHome(path: string): string {
  return path === '~' || /^~[/\\]/.test(path) ? join(getHomeFolder(), path.slice(1)) : path;
}
