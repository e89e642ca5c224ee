import { sql, type Transaction } from 'kysely';
import type { StageUsage } from '../../contract/run/evidence.ts';
import type { JsonObject } from '../../contract/json.ts';
import { countUnpricedTokens } from '../../policy/agent/cost.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';

export const TALLIES = ['allowed', 'asked', 'denied', 'microUsd', 'tokens', 'pricedTokens'] as const;
export type Tally = Record<(typeof TALLIES)[number], number>;

const NOTHING: Tally = { allowed: 0, asked: 0, denied: 0, microUsd: 0, tokens: 0, pricedTokens: 0 };

// Days begin at a quarter of an hour in all time zones.
export const SLOT_MS = 15 * 60_000;

/** Returns the start of the quarter of an hour that contains a time. */
export function toSlot(time: string): string {
  return new Date(Math.floor(Date.parse(time) / SLOT_MS) * SLOT_MS).toISOString();
}

/** Adds to the sums of a time. Call it last in a transaction, because all writers share the row. */
export async function addToTally(tx: Transaction<Tables>, time: string, more: Partial<Tally>): Promise<void> {
  if (TALLIES.every((name) => (more[name] ?? 0) === 0)) return;
  const sums = TALLIES.map((name) => [name, sql`${sql.ref(`tallies.${name}`)} + ${sql.ref(`excluded.${name}`)}`]);
  const upsert = tx
    .insertInto('tallies')
    .values({ slot: toSlot(time), ...NOTHING, ...more })
    .onConflict((conflict) => conflict.column('slot').doUpdateSet(Object.fromEntries(sums) as Partial<Tally>));
  await send(tx, upsert);
}

/** Returns what a change of a run's agent adds. Calls that ask are counted with their requests. */
export function tallyAgentChange(
  before: StageUsage | undefined,
  after: StageUsage | undefined,
  facts: readonly { readonly body: JsonObject }[],
): Partial<Tally> {
  const count = (verdict: string): number =>
    facts.filter(({ body }) => body['event'] === 'call' && body['verdict'] === verdict).length;
  return {
    allowed: count('allow'),
    denied: count('deny'),
    microUsd: toAmount(after?.usd, 1e6) - toAmount(before?.usd, 1e6),
    tokens: toAmount(after?.tokens) - toAmount(before?.tokens),
    pricedTokens: countPricedTokens(after) - countPricedTokens(before),
  };
}

function countPricedTokens(usage: StageUsage | undefined): number {
  return usage === undefined ? 0 : toAmount(usage.tokens - countUnpricedTokens(usage));
}

// Clients report their usage themselves, and a sum that overflows would fail every later call.
const MAX_AMOUNT = 1e12;

export function toAmount(value = 0, unit = 1): number {
  return Math.min(Math.max(Math.round(value * unit), 0), MAX_AMOUNT);
}
