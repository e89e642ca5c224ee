import { homedir } from 'node:os';
import { join } from 'node:path';

/** Replaces `~` at the beginning of a path with the user's home folder, as a shell does. */
export function expandHome(path: string): string {
  return path === '~' || /^~[/\\]/.test(path) ? join(homedir(), path.slice(1)) : path;
}
