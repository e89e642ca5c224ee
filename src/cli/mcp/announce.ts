import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { GATEWAYS_FOLDER, RENEW_MS, type RunningGateway } from '../../config/mcp/gateways.ts';
import { identifyClient } from '../../contract/mcp.ts';
import { findProjectFolder } from '../../judge/project.ts';
import type { RelayOptions } from '../../integrations/mcp/relay.ts';
import { HOOK_FOLDER } from '../../integrations/hook/hook-server.ts';

/** Returns a function that writes the file by which hooks know that this pipe asks people about these tools. */
export function createAnnouncer(
  server: string,
  folder: string,
  dataFolder: string,
): NonNullable<RelayOptions['onTools']> {
  const file = join(dataFolder, HOOK_FOLDER, GATEWAYS_FOLDER, String(process.pid));
  let running: RunningGateway | undefined;
  const write = (): void => {
    try {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
      writeFileSync(file, JSON.stringify(running));
    } catch {
      // The hook then asks too.
    }
  };
  return (client, names) => {
    if (server === '') return;
    if (running === undefined) {
      process.on('exit', () => rmSync(file, { force: true }));
      setInterval(write, RENEW_MS).unref();
    }
    const tools = [...new Set([...(running?.tools ?? []), ...names])];
    running = { client: identifyClient(client).agent, project: findProjectFolder(folder), server, tools };
    write();
  };
}
