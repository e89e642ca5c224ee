import { join } from 'node:path';
import { CLIENT_IDS, CODING_CLIENTS, type AgentClient } from '../../src/contract/coding-clients.ts';

interface MovedSettings {
  readonly client: AgentClient;
  readonly variable: string;
  readonly value: string;
  /** A file of settings that the client reads with this value. */
  readonly file: string;
}

/** Returns a case for each variable in the table of clients that moves settings. */
export function listMovedSettings(value: string): MovedSettings[] {
  return CLIENT_IDS.flatMap((client) => {
    const { folder, otherSettings = [], hookFile } = CODING_CLIENTS[client];
    return [folder, ...otherSettings].flatMap(({ path, variables }) =>
      Object.entries(variables).map(([variable, replaced]) => {
        const file = join(value, path.slice(replaced.length), path.endsWith('.json') ? '' : hookFile);
        return { client, variable, value, file };
      }),
    );
  });
}
