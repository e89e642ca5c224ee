import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findHookedProject, hasProjectHook } from '../../config/hooked-projects.ts';
import { getUserHookFile } from '../../files/client-places.ts';
import { getHomeFolder } from '../../files/home.ts';
import { isCheckCall } from '../../judge/hook/check.ts';
import type { HookCall, HookEvent } from '../../judge/hook/message.ts';

/** The folder, within that of the hooks, with a file for each session that has acted in a hooked project from outside. */
export const VISITORS_FOLDER = 'visitors';

/**
 * Returns whether the hook in the user's settings of Claude Code answers a message. The hook's script settles the
 * usual cases by the same rules, without starting Node.
 */
export function concernsUserHook(
  message: HookCall | HookEvent,
  start: string | undefined,
  hookFolder: string,
): boolean {
  const isEvent = 'event' in message;
  if (!isEvent && isCheckCall(message)) return true;
  const userFile = getUserHookFile('claude', process.env, getHomeFolder());
  if (start && hasProjectHook(start, userFile)) return false;
  const isHooked = (folder: string | undefined): boolean =>
    Boolean(folder && findHookedProject(folder, hookFolder) !== undefined);
  if (isHooked(start || message.folder)) return true;
  const visit = join(hookFolder, VISITORS_FOLDER, `session-${message.session.replaceAll(/[^\w-]/g, '_')}`);
  if (isEvent) {
    const hasVisited = existsSync(visit);
    if (message.event === 'session ended') rmSync(visit, { force: true });
    return hasVisited;
  }
  if (!isHooked(message.folder)) return false;
  noteVisit(visit);
  return true;
}

function noteVisit(file: string): void {
  try {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, '');
  } catch {
    // The call is still judged. The agent only hears of no decision at the end of its turn.
  }
}
