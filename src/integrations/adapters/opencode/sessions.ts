import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type Libsql from 'libsql';
import { CODE_FOLDER } from '../../../code-folder.ts';
import { CODING_CLIENTS } from '../../../contract/coding-clients.ts';
import { locate } from '../../../files/client-places.ts';
import { readHookCall } from '../../coding-judge/hook/message.ts';
import type { PastCall, ReadSessions } from '../shared/sessions.ts';

const CALLS = `
  SELECT part.session_id AS session, part.id, part.data ->> '$.tool' AS tool, part.data -> '$.state.input' AS input,
    session.directory AS folder, part.time_created AS timeMs
  FROM part JOIN session ON session.id = part.session_id
  WHERE part.time_created >= ? AND part.data ->> '$.type' = 'tool'
  ORDER BY part.id`;

interface CallRow {
  readonly session: string;
  readonly id: string;
  readonly tool: string;
  readonly input: string | null;
  readonly folder: string;
  readonly timeMs: number;
}

export const sessions: ReadSessions = ({ home, env, sinceMs }) => {
  const file = join(locate(CODING_CLIENTS.opencode.dataFolder, env, home), 'opencode.db');
  if (!existsSync(file)) return [];
  // Loaded on demand, because most commands that use an adapter read no sessions.
  const Database = createRequire(CODE_FOLDER)('libsql') as typeof Libsql;
  const calls = new Map<string, PastCall[]>();
  const database = new Database(file, { readonly: true });
  try {
    for (const { session, id, tool, input, folder, timeMs } of database.prepare(CALLS).all(sinceMs) as CallRow[]) {
      const message = { tool_name: tool, tool_input: JSON.parse(input ?? '{}') as unknown, cwd: folder };
      const call = { ...readHookCall('opencode', JSON.stringify(message)), id, timeMs };
      calls.set(session, [...(calls.get(session) ?? []), call]);
    }
    return [...calls.values()];
  } catch {
    // Other versions of opencode may have other tables.
    return ['unreadable'];
  } finally {
    database.close();
  }
};
