import { statSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import type { HookCall } from '../integrations/coding-judge/hook/message.ts';
import { findProjectFolder, findRepository, findRulesFile } from '../judge/project.ts';

/** What a hook knows about its session, beside the message of its client. */
interface SessionPlace {
  readonly sessionFolder: string | undefined;
  readonly isVisitor?: boolean | undefined;
}

/** Returns a call with the folder whose rules are those of its session. A visitor's session has none. */
export function placeCall(call: HookCall, { sessionFolder, isVisitor }: SessionPlace): HookCall {
  return isVisitor === true ? { ...call, isVisitor } : keepSessionProject(call, sessionFolder);
}

/**
 * Keeps a call in the project where its session started. Codex and Claude Code report the folder of each call, which
 * would otherwise count as a project that the agent may change.
 */
function keepSessionProject(call: HookCall, sessionFolder: string | undefined): HookCall {
  if (!sessionFolder || sessionFolder === call.folder) return call;
  const isInside = `${resolve(call.folder)}${sep}`.startsWith(join(findProjectFolder(sessionFolder), sep));
  const [ofSession, ofCall] = [findRulesFile(sessionFolder), findRulesFile(call.folder)];
  // Another project has its own permissions, which must not lift the restrictions of the session.
  const keepsRules = ofSession === undefined || ofSession === ofCall;
  if (isInside && keepsRules) return call;
  const project = findProjectFolder(call.folder);
  const isSameRepository = findRepository(project)?.main === findRepository(sessionFolder)?.main;
  if (isWorktree(project) && (keepsRules || isSameRepository)) return call;
  // A session without a rules file takes on that of the repository, with its permissions.
  if (ofSession === undefined && ofCall !== undefined) return call;
  return { ...call, folder: sessionFolder, input: { workdir: call.folder, ...call.input } };
}

/** Agents create worktrees beside their repository, and work there. */
function isWorktree(project: string): boolean {
  return statSync(join(project, '.git'), { throwIfNoEntry: false })?.isFile() === true;
}
