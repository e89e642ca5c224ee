import { sql, type Kysely, type RawBuilder } from 'kysely';
import { STARTED_STATUSES } from '../../policy/dispatch/action-key.ts';
import type { Tables } from '../database/tables.ts';

/** The calls with the same gist that a caller has seen before its claim. */
export interface SeenGists {
  readonly gists: readonly string[];
  /** Those of them that had started. */
  readonly startedIds: readonly string[];
  /** Set if the call may correct a draft. */
  readonly session?: SeenSession | undefined;
}

/** The calls of a tool that a session has made since a time. */
export interface SeenSession {
  readonly run: string;
  readonly tool: string;
  readonly fromMs: number;
  /** Those of them that had started. */
  readonly startedIds: readonly string[];
}

export const HAS_STARTED = sql<boolean>`requests.status in (${sql.join(STARTED_STATUSES.map((each) => sql.lit(each)))})`;

/** Narrows requests down to a tool, which has no column. It also matches an argument `tool` with that value. */
export function mentionsTool(tool: string): RawBuilder<boolean> {
  return sql`replace(requests.state, ${`"tool":${JSON.stringify(tool)}`}, '') <> requests.state`;
}

/** Thrown in the transaction of a claim, if a possible repeat has started that its caller has not seen. */
export class OvertakenClaim extends Error {}

/** Selects the ids of the actions whose requested or edited arguments have one of these gists. */
export function selectIdsOfGists(gists: readonly string[]): RawBuilder<{ id: string }> {
  const list = sql.join(gists);
  return sql`select id from tool_calls where gist in (${list})
    union select id from tool_calls where edited_gist in (${list})`;
}

/** Must run under the ledger's lock, which each claim takes. Of two parallel claims, the second then sees the first. */
export async function requireNoNewRepeat(
  db: Kysely<Tables>,
  id: string,
  { gists, startedIds, session }: SeenGists,
): Promise<void> {
  const requireSeen = async (started: RawBuilder<{ id: string }>, seenIds: readonly string[]): Promise<void> => {
    const { rows } = await started.execute(db);
    if (rows.some((row) => row.id !== id && !seenIds.includes(row.id))) throw new OvertakenClaim();
  };
  await Promise.all([
    gists.length > 0 && requireSeen(selectStartedAlike(gists), startedIds),
    session && requireSeen(selectStartedIn(session), session.startedIds),
  ]);
}

function selectStartedAlike(gists: readonly string[]): RawBuilder<{ id: string }> {
  return sql`select requests.id from requests join (${selectIdsOfGists(gists)}) alike on alike.id = requests.id
    where ${HAS_STARTED}`;
}

function selectStartedIn({ run, tool, fromMs }: SeenSession): RawBuilder<{ id: string }> {
  return sql`select requests.id from requests join tool_calls on tool_calls.id = requests.id
    where run = ${run} and created_at >= ${new Date(fromMs).toISOString()} and ${HAS_STARTED} and ${mentionsTool(tool)}`;
}
