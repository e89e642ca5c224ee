import Sqlite from 'libsql';
import { NO_WORKFLOW } from '../../../src/store/call/tool-calls.ts';

/** Temporal was not recorded, and its clock cannot be set back. So the requests get later times, and new workflows. */
export function adoptRequests(file: string, byMs: number): void {
  const database = new Sqlite(file, { timeout: 10_000 });
  for (const { id, state } of database.prepare('select id, state from requests').all() as {
    id: string;
    state: string;
  }[]) {
    const moved = state.replace(/(?<=Ms":)\d{13}/g, (ms) => String(Number(ms) + byMs));
    database.prepare('update requests set state = ?, execution = ? where id = ?').run(moved, NO_WORKFLOW, id);
  }
  database.close();
}
