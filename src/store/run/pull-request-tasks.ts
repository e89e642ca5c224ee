import { sql, type Kysely, type RawBuilder } from 'kysely';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { PullRequestTasks } from '../../contract/run/pull-request-tasks.ts';
import type { RunInput } from '../../contract/run/run.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { explainTakenPull, findAnsweredPull } from '../../policy/pull-request/tasks.ts';
import type { Tables } from '../database/tables.ts';

/** Thrown for a second task on a pull request, which would answer the same comments and could not push. */
export class PullRequestTaken extends Error {
  override readonly name = 'PullRequestTaken';
}

// A run can be cancelled or fail after its push, and the commit has then still arrived.
const DELIVERED = sql<boolean>`(agents.status = 'COMPLETED' or exists (select 1 from effect_claims
  where effect_claims.run = agents.run and effect_claims.kind = 'git_push' and effect_claims.outcome = 'completed'))`;

/** Reads from the agents' records, because retention leaves the ids of the comments there. */
export async function selectPullRequestTasks(db: Kysely<Tables>, url: string): Promise<PullRequestTasks> {
  // First, so that a task that ends between the two queries is in at least one of them.
  const openRun = await findOpenRun(db, url);
  const rows = await db
    .selectFrom('agents')
    .select('state')
    .where(sqlMayName('agents.state', url))
    .where(DELIVERED)
    .orderBy('startedAt')
    .execute();
  const delivered = rows
    .flatMap(({ state }) => (JSON.parse(state) as AgentRecord).spec.stage.repository?.feedback ?? [])
    .filter((feedback) => feedback.url === url);
  const isUnrecorded = delivered.length > 0 && delivered.at(-1)?.comments === undefined;
  return {
    ...omitUndefined({ openRun }),
    seen: [...new Set(delivered.flatMap(({ comments = [] }) => comments))],
    ...(isUnrecorded && { isUnrecorded }),
  };
}

/** Throws `PullRequestTaken` if a run for this pull request has not ended. */
export async function requireNoOpenRun(db: Kysely<Tables>, url: string): Promise<void> {
  const openRun = await findOpenRun(db, url);
  if (openRun !== undefined) throw new PullRequestTaken(explainTakenPull(url));
}

async function findOpenRun(db: Kysely<Tables>, url: string): Promise<string | undefined> {
  const rows = await db
    .selectFrom('runs')
    .select(['id', 'request'])
    .where('endedAt', 'is', null)
    .where(sqlMayName('runs.request', url))
    .orderBy('startedAt')
    .execute();
  return rows.find(({ request }) => findAnsweredPull((JSON.parse(request) as RunInput).pipeline) === url)?.id;
}

/** Only spares parsing other records, so it may match too many. */
function sqlMayName(column: string, url: string): RawBuilder<boolean> {
  // PostgreSQL reads a backslash in a pattern as an escape.
  const pattern = `%"url":${JSON.stringify(url).replaceAll('\\', '_')}%`;
  return sql`${sql.ref(column)} like ${pattern}`;
}
