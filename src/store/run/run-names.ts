import { sql, type Kysely, type RawBuilder } from 'kysely';
import { nameRun, type RunName } from '../../policy/display-names.ts';
import type { Database } from '../database/database.ts';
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
    .select([sqlObjectiveOfTask(database).as('objective'), sqlOfTask(database, 'repository', 'path').as('folder')])
    .where('id', 'in', [...new Set(ids)])
    .execute();
  return new Map(
    rows.map(({ id, pipeline, objective, folder }) => [
      id,
      nameRun(pipeline, objective === null ? undefined : { objective, folder: folder ?? '' }),
    ]),
  );
}

/** SQL for the task of a row of `runs`. Null for other pipelines. */
export function sqlObjectiveOfTask(database: Database): RawBuilder<string | null> {
  return sqlOfTask(database, 'agent', 'objective');
}

/** A task is a pipeline whose only stage is named `task`. */
function sqlOfTask({ kind }: Database, ...field: readonly string[]): RawBuilder<string | null> {
  const read = (stage: number, ...path: readonly string[]): RawBuilder<unknown> =>
    kind === 'sqlite'
      ? sql.raw(`json_extract(runs.request, '$.pipeline.stages[${stage}].${path.join('.')}')`)
      : // PostgreSQL refuses JSON with NUL or half a surrogate pair.
        sql.raw(
          String.raw`(regexp_replace(runs.request, '\\u(0000|d[89a-f]..)', '\\u003f', 'g')::json #>> '{pipeline,stages,${stage},${path.join(',')}}')`,
        );
  // The first condition spares parsing the requests of other pipelines.
  return sql`case when runs.request not like '%"name":"task"%' then null
    when ${read(0, 'name')} = 'task' and ${read(1, 'name')} is null then ${read(0, ...field)} end`;
}
