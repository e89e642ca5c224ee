import { sql, type Kysely, type Transaction } from 'kysely';
import { DEFAULT_TIER, type AgentTrust, type GrantedPromotion, type TrackRecord } from '../../contract/agent/trust.ts';
import { trustLedgerRun } from '../../contract/ids.ts';
import type { OrderFields } from '../../contract/orders.ts';
import { Tier } from '../../contract/run/pipeline.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts, isOverruled } from '../ledger.ts';
import { findRestriction } from '../restrictions.ts';
import { sqlIsRealRun } from '../run/dry-runs.ts';

export interface AuthenticatedAgentOrder extends OrderFields<'orderAgent'> {
  readonly orderId: string;
  readonly by: string;
  readonly time: string;
}

/** Tiers and revocations of agents, by agent id. */
export function createTrust(database: Database) {
  return {
    get: (agent: string): Promise<AgentTrust> => database.read((db) => readTrust(db, agent)),

    readTrackRecord: (agent: string): Promise<TrackRecord> =>
      database.read(async (db) => {
        const ofAgent = db
          .selectFrom('agents')
          .select('run')
          .distinct()
          .where('agent', '=', agent)
          .where(sqlIsRealRun('agents.run'));
        const runs = await db
          .selectFrom(ofAgent.as('runs'))
          .select(({ fn }) => [
            fn.countAll().as('all'),
            sql`(select count(distinct run) from agents where agent = ${agent} and status = 'REVOKED'
              and ${sqlIsRealRun('agents.run')})`.as('revoked'),
          ])
          .executeTakeFirstOrThrow();
        const effects = await db
          .selectFrom('requests')
          .select(({ fn }) => ['status', fn.countAll().as('count')])
          .where('agent', '=', agent)
          .where(sql<boolean>`workflow_id like 'action/%'`)
          .groupBy('status')
          .execute();
        const violations = await db
          .selectFrom('ledger')
          .select('body')
          .where('agent', '=', agent)
          // A literal condition, because databases do not use a partial index for parameters.
          .where(sql<boolean>`type = 'violation'`)
          .where(sqlIsRealRun('ledger.run'))
          .execute();
        return {
          runs: Number(runs.all),
          revoked: Number(runs.revoked),
          effects: Object.fromEntries(effects.map(({ status, count }) => [status, Number(count)])),
          violations: countOccurrences(
            violations.map(({ body }) => String((JSON.parse(body) as { type?: unknown }).type)),
          ),
        };
      }),

    /**
     * Revokes an agent and its promotion, or reinstates the agent, unless it was revoked after the order. After this
     * returns, a revoked agent starts nothing. Returns false if nothing changed, or if another call has already applied
     * the order.
     */
    setRevoked: (order: AuthenticatedAgentOrder): Promise<boolean> =>
      database.write(async (tx) => {
        const { agent, orderId, by, reason, time } = order;
        const run = trustLedgerRun(agent);
        const entryId = `${run}/${orderId}`;
        await database.lockLedger(tx);
        const done = await tx.selectFrom('ledger').select('time').where('entryId', '=', entryId).executeTakeFirst();
        // The same time means that this call is repeated after a successful commit whose response was lost.
        if (done !== undefined) return done.time === time;
        const isRevocation = order.order === 'revoke';
        if (!isRevocation && (await isOverruled(tx, { run, type: 'agent.revoked', time }))) return false;
        const changed = isRevocation
          ? await revokeTrust(tx, agent, { revokedAt: time, revokedBy: by, revokedBecause: reason })
          : await reinstateAgent(tx, agent);
        // A repeated revocation is recorded too, because it overrules earlier orders to reinstate the agent.
        if (changed.length === 0 && !isRevocation) return false;
        const type = isRevocation ? 'agent.revoked' : 'agent.reinstated';
        await appendFacts(database, tx, [{ entryId, run, agent, type, time, body: { by, reason } }]);
        const made = { by, reason, time };
        await database.recordRestriction(tx, { subject: { kind: 'agent', agent }, isLifted: !isRevocation, ...made });
        // Reinstating the agent does not give its promotion back.
        await database.recordRestriction(tx, { subject: { kind: 'promotion', agent }, ...made });
        return changed.length > 0;
      }),
  };
}

type Revoked = Pick<Tables['trust'], 'revokedAt' | 'revokedBy' | 'revokedBecause'>;

const NO_PROMOTION = { tier: null, since: null, until: null, promotedBy: null };
const NO_REVOCATION = { revokedAt: null, revokedBy: null, revokedBecause: null };

function revokeTrust(tx: Transaction<Tables>, agent: string, revoked: Revoked): Promise<unknown[]> {
  const columns = { ...NO_PROMOTION, ...revoked };
  return tx
    .insertInto('trust')
    .values({ agent, ...columns })
    .onConflict((conflict) => conflict.column('agent').doUpdateSet(columns).where('trust.revokedAt', 'is', null))
    .returning('agent')
    .execute();
}

/** Also ends a promotion that people approved after the revocation. */
function reinstateAgent(tx: Transaction<Tables>, agent: string): Promise<unknown[]> {
  return tx
    .updateTable('trust')
    .set({ ...NO_PROMOTION, ...NO_REVOCATION })
    .where('agent', '=', agent)
    .where('revokedAt', 'is not', null)
    .returning('agent')
    .execute();
}

/** Returns whether the agent had a promotion from before this time. */
export async function endEarlierPromotion(tx: Transaction<Tables>, agent: string, time: string): Promise<boolean> {
  const ended = await tx
    .updateTable('trust')
    .set(NO_PROMOTION)
    .where('agent', '=', agent)
    .where('since', '<', time)
    .returning('agent')
    .execute();
  return ended.length > 0;
}

export async function readTrust(db: Kysely<Tables>, agent: string): Promise<AgentTrust> {
  return toAgentTrust(agent, await db.selectFrom('trust').selectAll().where('agent', '=', agent).executeTakeFirst());
}

/**
 * Saves approved promotions in the transaction that closes their requests. A new promotion replaces the previous one.
 */
export async function savePromotions(tx: Transaction<Tables>, promotions: readonly GrantedPromotion[]): Promise<void> {
  for (const { agent, tier, since, until = null, by } of promotions) {
    // A restore can bring a promotion back that a revocation has ended.
    if (since < ((await findRestriction(tx, { kind: 'promotion', agent }))?.time ?? '')) continue;
    const columns = { tier, since, until, promotedBy: JSON.stringify(by) };
    await tx
      .insertInto('trust')
      .values({ agent, ...columns, ...NO_REVOCATION })
      .onConflict((conflict) => conflict.column('agent').doUpdateSet(columns))
      .execute();
  }
}

export function toAgentTrust(agent: string, row: Tables['trust'] | undefined): AgentTrust {
  if (row === undefined) return { agent, tier: DEFAULT_TIER };
  const { since, until, promotedBy, revokedAt, revokedBy, revokedBecause } = row;
  // An unreadable tier counts as T0, which allows no actions.
  const tier = row.tier === null ? undefined : (Tier.safeParse(row.tier).data ?? 'T0');
  const isPromoted = tier !== undefined && since !== null && (until === null || until > new Date().toISOString());
  return {
    agent,
    tier: isPromoted ? tier : DEFAULT_TIER,
    ...(isPromoted && { promotion: { since, until, by: JSON.parse(promotedBy ?? '[]') as string[] } }),
    ...(revokedAt !== null && {
      revocation: { by: revokedBy, reason: revokedBecause ?? '', since: revokedAt },
    }),
  };
}

function countOccurrences(values: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const word of values) counts[word] = (counts[word] ?? 0) + 1;
  return counts;
}
