import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { HookCall } from '../../integrations/coding-judge/hook/message.ts';
import { findProjectFolder } from '../../judge/project.ts';

/** The subfolder of the hooks' folder with a file for each running pipe, named after its process. */
export const GATEWAYS_FOLDER = 'gateways';

/** A pipe rewrites its file at this interval, because a killed one cannot remove it. */
export const RENEW_MS = 20_000;

/** A server that a client reaches through the gateway. */
export interface RunningGateway {
  readonly client: string;
  readonly project: string;
  readonly server: string;
  readonly tools: readonly string[];
}

/** Returns whether the gateway receives a call, and asks people about it in place of the hook. */
export function isBehindGateway(hookFolder: string, { client, tool, folder }: HookCall): boolean {
  if (!tool.startsWith('mcp_')) return false;
  const project = findProjectFolder(folder);
  return listGateways(join(hookFolder, GATEWAYS_FOLDER)).some(
    (gateway) =>
      gateway.client === client &&
      gateway.project === project &&
      gateway.tools.some((name) => toWords(tool) === toWords(`mcp_${gateway.server}_${name}`)),
  );
}

/** Clients join server and tool with one or two underscores, and replace other signs. */
function toWords(tool: string): string {
  return tool.replaceAll(/[\W_]+/g, '_');
}

function listGateways(folder: string): RunningGateway[] {
  return (existsSync(folder) ? readdirSync(folder) : []).flatMap((pid) => {
    try {
      // Throws if the process has ended.
      process.kill(Number(pid), 0);
      const file = join(folder, pid);
      const isFresh = Date.now() - statSync(file).mtimeMs < 3 * RENEW_MS;
      return isFresh ? [JSON.parse(readFileSync(file, 'utf8')) as RunningGateway] : [];
    } catch {
      return [];
    }
  });
}
