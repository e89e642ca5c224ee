import { sql, type Kysely, type Transaction } from 'kysely';
import { canonicalize } from '../../contract/canonical.ts';
import type { Draft } from '../../contract/dispatch/draft.ts';
import type { Notification } from '../../contract/notification.ts';
import { emptySignedDraft } from '../../policy/erasure/draft.ts';
import { REMOVED, type RetentionPeriod } from '../../policy/retention.ts';
import type { Tables } from '../database/tables.ts';
import { PAGE } from './pages.ts';
import { emptyAnswersAbout } from './prune-answers.ts';

export interface ContentPlace {
  readonly position: number;
  readonly time: string;
}

/** Selects the rows of `mcp_calls` whose actions are all pruned, or that have none. */
export const HAS_NO_ACTION = sql`not exists (select 1 from tool_calls join requests on requests.id = tool_calls.id
  where tool_calls.identity = mcp_calls.identity and pruned_at is null)`;

/** Erases what other tables have of pruned requests. */
export async function eraseCopies(tx: Transaction<Tables>, ids: readonly string[]): Promise<void> {
  if (ids.length === 0) return;
  await tx
    .updateTable('call_log')
    .set({ content: '', series: null, searchText: null })
    .where('id', 'in', ids)
    .execute();
  await tx.deleteFrom('call_facts').where('requestId', 'in', ids).execute();
  await tx.deleteFrom('call_results').where('id', 'in', ids).execute();
  await tx.deleteFrom('duplicate_calls').where('actionId', 'in', ids).execute();
  await tx.updateTable('later_calls').set({ content: '', error: null }).where('actionId', 'in', ids).execute();
  await deleteMcpCalls(tx, ids);
  await emptyClaims(tx, ids);
  await emptyAnswersAbout(tx, ids);
  await deleteNotifications(tx, ids);
}

/** Empties the notifications about these runs that are not delivered yet. */
export async function emptyWaitingNotifications(tx: Transaction<Tables>, runs: readonly string[]): Promise<void> {
  const waiting = await tx.selectFrom('notices').select(['id', 'notification']).where('toldAt', 'is', null).execute();
  for (const { id, notification } of waiting) {
    const stored = JSON.parse(notification) as Notification;
    if (!runs.includes(stored.run)) continue;
    const emptied = JSON.stringify({ ...stored, message: REMOVED, wording: undefined, details: {} });
    await tx.updateTable('notices').set({ notification: emptied }).where('id', '=', id).execute();
  }
}

/**
 * Returns the due contents that no request or run takes with it: those of denied calls and orders, and those that were added
 * after their request was pruned.
 */
export async function listDueContents(
  db: Kysely<Tables>,
  { from, before }: RetentionPeriod,
  after: ContentPlace = { position: 0, time: '' },
): Promise<ContentPlace[]> {
  const { rows } = await sql<ContentPlace>`
    select position, time from ledger_contents as own
    where time >= ${from} and time < ${before} and (time, position) > (${after.time}, ${after.position})
      and not exists (select 1 from requests where id = own.request_id and pruned_at is null)
      and not exists (select 1 from runs
        where id = (select run from ledger where position = own.position) and pruned_at is null)
    order by time, position limit ${PAGE}`.execute(db);
  return rows;
}

export async function eraseContents(tx: Transaction<Tables>, places: readonly ContentPlace[]): Promise<void> {
  const positions = places.map(({ position }) => position);
  const rows = await tx
    .deleteFrom('ledger_contents')
    .where('position', 'in', positions)
    .returning('requestId')
    .execute();
  // A late report or a late notification has also written to other tables.
  await eraseCopies(tx, [...new Set(rows.flatMap(({ requestId }) => requestId ?? []))]);
}

/** An MCP call goes with its last action. */
async function deleteMcpCalls(tx: Transaction<Tables>, ids: readonly string[]): Promise<void> {
  await sql`delete from mcp_calls
    where identity in (select identity from tool_calls where id in (${sql.join(ids)})) and ${HAS_NO_ACTION}`.execute(
    tx,
  );
}

/** Keeps the rows, which prevent a second claim. */
async function emptyClaims(tx: Transaction<Tables>, ids: readonly string[]): Promise<void> {
  const claims = await tx
    .selectFrom('effect_claims')
    .select(['draftId', 'draft', 'receipt', 'error'])
    .where('draftId', 'in', ids)
    .execute();
  for (const { draftId, draft, receipt, error } of claims) {
    const emptied = canonicalize(emptySignedDraft(JSON.parse(draft) as Draft));
    await tx
      .updateTable('effect_claims')
      .set({ draft: emptied, receipt: receipt && '{}', error: error && REMOVED })
      .where('draftId', '=', draftId)
      .execute();
  }
}

async function deleteNotifications(tx: Transaction<Tables>, ids: readonly string[]): Promise<void> {
  // An entry about a notification can also name a tool, which may have newer notifications.
  const requests = tx.selectFrom('requests').select('id').where('id', 'in', ids);
  const notices = tx.selectFrom('notices').select('id').where('subject', 'in', requests);
  // The error of an attempt can repeat the message.
  await tx.deleteFrom('calls').where('subject', 'in', notices).execute();
  // Similar notifications about other requests are then sent on their own.
  await tx.updateTable('notices').set({ toldWith: null }).where('toldWith', 'in', notices).execute();
  await tx.deleteFrom('notices').where('subject', 'in', requests).execute();
}
