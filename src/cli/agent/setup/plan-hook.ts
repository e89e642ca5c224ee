import type { AgentClient } from '../../../contract/coding-clients.ts';
import { errorMessage } from '../../../contract/text.ts';
import { isReadOnly } from '../../../files/read-only.ts';
import { displayNameOfCodingAgent } from '../../../policy/approval/agent-call-request.ts';
import {
  listFallbackHookFiles,
  listHookFiles,
  readSettings,
  type HookFile,
  type SetupFolders,
} from './client-settings.ts';
import { planExclusion } from './git-exclude.ts';
import type { PlannedFile } from './installation.ts';

export interface HookPlan {
  readonly changes: readonly PlannedFile[];
  /** Whether the user's settings will have a hook that the client runs. Otherwise, a personal hook must stay. */
  readonly hasUserHook: boolean;
  readonly errors: readonly string[];
  readonly warning?: string;
}

class ReadOnlySettings extends Error {}

/** Returns the changes that give a client its hook, and an error for each file that cannot be changed. */
export function planHook(client: AgentClient, folders: SetupFolders): HookPlan {
  const [users, ...others] = listHookFiles(client, folders);
  const [personal] = listFallbackHookFiles(client, folders);
  const errors: string[] = [];
  const planOrReport = (hook: HookFile): readonly PlannedFile[] => {
    try {
      return planFile(hook);
    } catch (error) {
      errors.push(explainUnchanged(client, hook.file, error));
      return [];
    }
  };
  const changes = others.flatMap(planOrReport);
  try {
    return { changes: [...planFile(users), ...changes], hasUserHook: true, errors };
  } catch (error) {
    // Tools such as Nix's Home Manager own the user's settings, and keep them read-only.
    if (error instanceof ReadOnlySettings && personal !== undefined) {
      const warning = `${users.file} is read-only, so the hook is in ${personal.file}. It misses sessions that start outside the project.`;
      changes.push(...planOrReport(personal), ...planExclusion(folders.project));
      return { changes, hasUserHook: false, errors, warning };
    }
    errors.push(explainUnchanged(client, users.file, error));
    return { changes, hasUserHook: false, errors };
  }
}

/** Throws an Error if the file cannot get the hook. */
function planFile({ file, addHook }: HookFile): readonly PlannedFile[] {
  const before = readSettings(file);
  const after = addHook(before);
  if (after === before) return [];
  if (isReadOnly(file)) throw new ReadOnlySettings('it is read-only');
  return [{ file, before, after }];
}

function explainUnchanged(client: AgentClient, file: string, error: unknown): string {
  return `Couldn't add the ${displayNameOfCodingAgent(client)} hook to ${file}: ${errorMessage(error)}. Fix the file, then run: mandate init`;
}
