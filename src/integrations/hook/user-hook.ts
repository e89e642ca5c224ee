import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findHookedProject, hasProjectHook } from '../../config/hooked-projects.ts';
import { isCheckCall } from '../coding-judge/hook/check.ts';
import type { HookCall, HookEvent } from '../coding-judge/hook/message.ts';
import { createLocalContext } from '../coding-judge/local-context.ts';
import { surveyCall } from '../coding-judge/projects/other-projects.ts';

/** The folder, within that of the hooks, with a file for each session that has acted in a hooked project from outside. */
export const VISITORS_FOLDER = 'visitors';

/**
 * Returns why the hook in the user's settings of Claude Code answers a message: its `session` is in a hooked project,
 * or it belongs to a `visit` there. The hook's script settles the usual cases by the same rules, without starting Node.
 */
export function findUserHookScope(
  message: HookCall | HookEvent,
  start: string | undefined,
  hookFolder: string,
): 'session' | 'visit' | undefined {
  const isEvent = 'event' in message;
  if (!isEvent && isCheckCall(message)) return 'session';
  if (start && hasProjectHook(start)) return undefined;
  if (findHookedProject(start || message.folder || process.cwd(), hookFolder) !== undefined) return 'session';
  const visit = join(hookFolder, VISITORS_FOLDER, `session-${message.session.replaceAll(/[^\w-]/g, '_')}`);
  if (isEvent) {
    const hasVisited = existsSync(visit);
    if (message.event === 'session ended') rmSync(visit, { force: true });
    return hasVisited ? 'visit' : undefined;
  }
  const { projects } = surveyCall(message, createLocalContext(message.folder, true), { hookFolder, isVisitor: true });
  if (projects.length === 0) return undefined;
  noteVisit(visit);
  return 'visit';
}

function noteVisit(file: string): void {
  try {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, '');
  } catch {
    // The call is still judged. The agent only hears of no decision at the end of its turn.
  }
}
