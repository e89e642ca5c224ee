import { sql, type Kysely, type RawBuilder } from 'kysely';
import { nameRun, type RunName } from '../../policy/display-names.ts';
import type { RunLabel } from '../../policy/run/record.ts';
import type { Database } from '../database/database.ts';
import { omitNull } from '../database/rows.ts';
import type { Tables } from '../database/tables.ts';

/** Returns what people call each run, by its id. */
export async function readRunNames(
  database: Database,
  db: Kysely<Tables>,
  ids: readonly string[],
): Promise<ReadonlyMap<string, RunName>> {
  if (ids.length === 0) return new Map();
  const rows = await db
    .selectFrom('runs')
    .select(['id', 'pipeline'])
    .select([sqlObjectiveOfTask(database).as('task'), sqlOfTask(database, 'repository', 'path').as('folder')])
    .select([sqlOfLabel(database, 'title').as('title'), sqlOfLabel(database, 'objective').as('objective')])
    .where('id', 'in', [...new Set(ids)])
    .execute();
  return new Map(
    rows.map(({ id, pipeline, task, folder, ...subject }) => [
      id,
      {
        ...nameRun(pipeline, task === null ? undefined : { objective: task, folder: folder ?? '' }),
        ...omitNull(subject),
      },
    ]),
  );
}

/** SQL for the task of a row of `runs`. Null for other pipelines. */
function sqlObjectiveOfTask(database: Database): RawBuilder<string | null> {
  return sqlOfTask(database, 'agent', 'objective');
}

/** A task is a pipeline whose only stage is named `task`. */
function sqlOfTask(database: Database, ...field: readonly string[]): RawBuilder<string | null> {
  const read = (stage: number, ...path: readonly string[]): RawBuilder<unknown> =>
    sqlReadJson(database, 'runs.request', ['pipeline', 'stages', stage, ...path]);
  // The first condition spares parsing the requests of other pipelines. A leading quote would slow it down, because
  // SQLite tries a match at every occurrence of the pattern's first character.
  return sql`case when runs.request not like '%task"%' then null
    when ${read(0, 'name')} = 'task' and ${read(1, 'name')} is null then ${read(0, ...field)} end`;
}

function sqlOfLabel(database: Database, field: keyof RunLabel): RawBuilder<string | null> {
  return sqlReadJson(database, 'runs.state', ['label', field]);
}

function sqlReadJson(
  { kind }: Database,
  column: string,
  path: readonly (string | number)[],
): RawBuilder<string | null> {
  if (kind === 'sqlite') {
    const parts = path.map((part) => (typeof part === 'number' ? `[${part}]` : `.${part}`));
    return sql.raw(`json_extract(${column}, '$${parts.join('')}')`);
  }
  // PostgreSQL refuses JSON with NUL or half a surrogate pair.
  return sql.raw(
    String.raw`(regexp_replace(${column}, '\\u(0000|d[89a-f]..)', '\\u003f', 'g')::json #>> '{${path.join(',')}}')`,
  );
}
