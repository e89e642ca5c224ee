import type { Transaction } from 'kysely';
import type { CallRequest } from '../../policy/call/call-request.ts';
import { isReplaceable } from '../../policy/call/call-status.ts';
import type { Tables } from '../database/tables.ts';

/**
 * Holds the ended calls that a poller would retry, or whose approval a duplicate call would inherit. Their workflows
 * have ended, so only the database knew if one was withdrawn, or its approval was taken back, after `lostSince`.
 */
export async function holdRetries(tx: Transaction<Tables>, lostSince: string): Promise<void> {
  const nowMs = Date.now();
  const polled = tx.selectFrom('later_calls').select('actionId as id').where('endedAs', 'is', null);
  const kept = tx.selectFrom('tool_calls').select('id').where('keptUntil', '>', new Date(nowMs).toISOString());
  const rows = await tx
    .selectFrom('requests')
    .select(['id', 'version', 'state'])
    .select((each) => each('id', 'in', polled).as('isPolled'))
    .where('id', 'in', polled.union(kept))
    .where('ended', '=', 1)
    .where('restoredFrom', 'is', null)
    .execute();
  for (const { id, version, state, isPolled } of rows) {
    const request = JSON.parse(state) as CallRequest;
    // If the agent itself repeats a call that nobody has approved, the rules judge it like any new one.
    if (!isReplaceable(request, nowMs) || (!isPolled && request.question === undefined)) continue;
    const held = { ...request, draft: { ...request.draft, restoredFrom: lostSince } };
    await tx
      .updateTable('requests')
      .set({ state: JSON.stringify(held), restoredFrom: lostSince })
      .where('id', '=', id)
      .where('version', '=', version)
      .execute();
  }
}
