import { existsSync, rmSync } from 'node:fs';
import Database from 'libsql';

// Fails unless there is a namespace. It returns no rows, because libsql keeps a file open after a query that does.
const REQUIRE_NAMESPACE = `
  pragma temp_store = memory;
  create temp table found (name not null);
  insert into found select max(name) from namespaces`;

/**
 * Deletes the file of an interrupted first start. Temporal only creates its tables if the file is missing, so it would
 * never start on this one. Namespaces come after all tables, and no workflow exists without one.
 */
export function removeUnfinishedDatabase(file: string): void {
  if (!existsSync(file) || !isUnfinished(file)) return;
  for (const suffix of ['', '-wal', '-shm', '-journal']) rmSync(`${file}${suffix}`, { force: true });
}

function isUnfinished(file: string): boolean {
  let database: Database.Database | undefined;
  try {
    database = new Database(file);
    database.exec(REQUIRE_NAMESPACE);
    return false;
  } catch (error) {
    // A damaged file is kept, and Temporal says what's wrong with it.
    const { code, message } = error as NodeJS.ErrnoException;
    return code === 'SQLITE_CONSTRAINT_NOTNULL' || message === 'no such table: namespaces';
  } finally {
    database?.close();
  }
}

/** Returns whether Temporal remembers a workflow on any task queue besides these and its own. */
export function hasOtherTaskQueues(file: string, known: readonly string[]): boolean {
  const listed = known.map((name) => `'${name}'`).join(', ');
  const database = new Database(file);
  try {
    // Like REQUIRE_NAMESPACE, this answers by failing.
    database.exec(`
      pragma temp_store = memory;
      create temp table found (name check (name is null));
      insert into found select task_queue from executions_visibility
        where task_queue not in (${listed}, '') and task_queue not like 'temporal-sys-%' and workflow_type_name <> '' limit 1`);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'SQLITE_CONSTRAINT_CHECK';
  } finally {
    database.close();
  }
}
