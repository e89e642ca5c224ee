import { statSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import type { HookCall } from '../judge/hook/message.ts';
import { findProjectFolder, findRulesFile } from '../judge/project.ts';

/**
 * Keeps a call in the project where its session started. Codex and Claude Code report the folder of each call, which
 * would otherwise count as a project that the agent may change.
 */
export function keepSessionProject(call: HookCall, sessionFolder: string | undefined): HookCall {
  if (!sessionFolder || sessionFolder === call.folder) return call;
  const isInside = `${resolve(call.folder)}${sep}`.startsWith(join(findProjectFolder(sessionFolder), sep));
  if (isInside || isWorktree(findProjectFolder(call.folder))) return call;
  // A session that started elsewhere does not escape the rules of a repository.
  if (findRulesFile(sessionFolder) === undefined && findRulesFile(call.folder) !== undefined) return call;
  return { ...call, folder: sessionFolder, input: { workdir: call.folder, ...call.input } };
}

/** Agents create worktrees beside their repository, and work there. */
function isWorktree(project: string): boolean {
  return statSync(join(project, '.git'), { throwIfNoEntry: false })?.isFile() === true;
}
