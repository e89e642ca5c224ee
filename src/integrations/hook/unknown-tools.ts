import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AgentClient, HookCall } from '../coding-judge/hook/message.ts';
import { isKnownTool } from '../../judge/tool-names.ts';

/** Has a folder for each client, with an empty file for each tool. */
const FOLDER = 'unknown-tools';

/** Remembers a tool that the rules do not know, for `mandate doctor`. It may write files without being judged. */
export function noteUnknownTool(hookFolder: string, { client, tool }: HookCall): void {
  if (isKnownTool(tool)) return;
  const folder = join(hookFolder, FOLDER, client);
  try {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, tool.replaceAll(/[^\w-]/g, '_').slice(0, 100)), '');
  } catch {
    // A full disk must not stop the agent.
  }
}

/** Returns the tools that a client has called and that this version still does not know. */
export function listUnknownTools(hookFolder: string, client: AgentClient): readonly string[] {
  const folder = join(hookFolder, FOLDER, client);
  return existsSync(folder) ? readdirSync(folder).filter((tool) => !isKnownTool(tool)) : [];
}
