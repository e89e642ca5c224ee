import type { Transaction } from 'kysely';
import type { Hole } from '../../policy/plan/holes.ts';
import { toItemKey } from '../../policy/plan/items.ts';
import { toProposalNumber, type ProposalPosition } from '../../policy/plan/proposal-order.ts';
import type { ListTotals, RecordedStep } from '../../policy/plan/state.ts';
import { identifyStep, TurnList, type ArrivedStep } from '../../policy/plan/turn-list.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';

const TABLES = ['turn_steps', 'turn_holes', 'turn_events'] as const;

/** An event that has proposed steps, or cleared the list. */
export interface ListEvent {
  readonly earlierClearings: number;
  /** The titles of the steps that it has cleared, for its answer. */
  readonly removed?: readonly string[] | undefined;
}

/** Selects what an event's proposals can concern. `first` is the earliest of them. */
export interface Related {
  readonly first: ProposalPosition;
  readonly identities: readonly string[];
  readonly keys: readonly string[];
  readonly items: readonly string[];
}

/** The rows of an open turn's list, in a transaction that has locked the agent's record. */
export class TurnListRows {
  readonly #tx: Transaction<Tables>;
  readonly #agentId: string;
  #loaded: readonly ArrivedStep[] = [];
  #loadedHoles: ReadonlyMap<string, readonly Hole[]> = new Map();

  constructor(tx: Transaction<Tables>, agentId: string) {
    this.#tx = tx;
    this.#agentId = agentId;
  }

  async findEvent(eventKey: string): Promise<ListEvent | undefined> {
    const row = await this.#tx
      .selectFrom('turn_events')
      .select(['earlierClearings', 'removed'])
      .where((eb) => eb.and({ agentId: this.#agentId, eventKey }))
      .executeTakeFirst();
    if (row === undefined) return undefined;
    const { earlierClearings, removed } = row;
    return { earlierClearings, removed: removed === null ? undefined : (JSON.parse(removed) as string[]) };
  }

  addEvent(eventKey: string, { earlierClearings, removed }: ListEvent): Promise<void> {
    const columns = { earlierClearings, removed: removed === undefined ? null : JSON.stringify(removed) };
    return send(this.#tx, this.#tx.insertInto('turn_events').values({ agentId: this.#agentId, eventKey, ...columns }));
  }

  async listEventKeys(): Promise<string[]> {
    const query = this.#tx.selectFrom('turn_events').select('eventKey').where('agentId', '=', this.#agentId);
    return (await query.execute()).map(({ eventKey }) => eventKey);
  }

  /** Returns whether a step is in the list that was proposed after this position. */
  async hasLaterStep({ sender, proposalId }: ProposalPosition): Promise<boolean> {
    const row = await this.#tx
      .selectFrom('turn_steps')
      .select('arrival')
      .where((eb) => eb.and({ agentId: this.#agentId, sender }))
      .where('number', '>', toLowerBound(proposalId))
      .limit(1)
      .executeTakeFirst();
    return row !== undefined;
  }

  /** Without `related`, this reads the whole list. */
  async load(totals: ListTotals, related?: Related): Promise<TurnList> {
    const [steps, holes] = await Promise.all([this.#readSteps(related), this.#readHoles(related)]);
    this.#loaded = steps.map(({ arrival, content }) => ({ arrival, recorded: JSON.parse(content) as RecordedStep }));
    this.#loadedHoles = new Map(holes.map(({ item, content }) => [item, JSON.parse(content) as Hole[]]));
    return new TurnList(totals, this.#loaded, this.#loadedHoles);
  }

  /** Writes what has changed in the list since `load`. */
  async save(list: TurnList): Promise<void> {
    const [tx, agentId] = [this.#tx, this.#agentId];
    const before = new Set(this.#loaded.map(({ recorded }) => recorded));
    const after = new Set(list.steps);
    const gone = this.#loaded.filter(({ recorded }) => !after.has(recorded)).map(({ arrival }) => arrival);
    const added = list.listArrived().filter(({ recorded }) => !before.has(recorded));
    if (gone.length > 0)
      await send(tx, tx.deleteFrom('turn_steps').where('agentId', '=', agentId).where('arrival', 'in', gone));
    if (added.length > 0) await send(tx, tx.insertInto('turn_steps').values(added.map((each) => toRow(agentId, each))));

    for (const [item, holes] of list.holes) {
      const content = JSON.stringify(holes);
      if (content === JSON.stringify(this.#loadedHoles.get(item) ?? [])) continue;
      const insert = tx.insertInto('turn_holes').values({ agentId, item, content });
      await send(
        tx,
        insert.onConflict((conflict) => conflict.columns(['agentId', 'item']).doUpdateSet({ content })),
      );
    }
  }

  /** Returns the digests of the steps that come before a position, unless it has returned them earlier. */
  async takeUncited({ sender, proposalId }: ProposalPosition): Promise<string[]> {
    const rows = await this.#tx
      .updateTable('turn_steps')
      .set({ isCited: 1 })
      .where((eb) => eb.and({ agentId: this.#agentId, isCited: 0 }))
      .where((eb) =>
        eb.or([eb('sender', '!=', sender), eb('number', 'is', null), eb('number', '<=', toLowerBound(proposalId))]),
      )
      .returning('digest')
      .execute();
    return rows.map(({ digest }) => digest).toSorted();
  }

  #readSteps(related: Related | undefined): Promise<{ arrival: number; content: string }[]> {
    const all = this.#tx.selectFrom('turn_steps').select(['arrival', 'content']).where('agentId', '=', this.#agentId);
    if (related === undefined) return all.execute();
    const { first, identities, keys, items } = related;
    const later = all.where('sender', '=', first.sender).where('number', '>', toLowerBound(first.proposalId));
    // Each part of a union uses its own index, which the alternatives of an `or` may not.
    const [query, ...others] = [
      ...(identities.length === 0 ? [] : [all.where('identity', 'in', identities)]),
      ...(keys.length === 0 ? [] : [all.where('key', 'in', keys)]),
      ...(items.length === 0 ? [] : [later.where('item', 'in', items)]),
    ];
    if (query === undefined) return Promise.resolve([]);
    return others.reduce((united, other) => united.union(other), query).execute();
  }

  async #readHoles(related: Related | undefined): Promise<{ item: string; content: string }[]> {
    const all = this.#tx.selectFrom('turn_holes').select(['item', 'content']).where('agentId', '=', this.#agentId);
    if (related === undefined) return all.execute();
    return related.items.length === 0 ? [] : all.where('item', 'in', related.items).execute();
  }
}

export async function removeTurnList(tx: Transaction<Tables>, agentId: string): Promise<void> {
  for (const table of TABLES) await send(tx, tx.deleteFrom(table).where('agentId', '=', agentId));
}

/** Nothing counts as later than a proposal without a number. */
function toLowerBound(proposalId: string): number {
  return toProposalNumber(proposalId) ?? Number.MAX_SAFE_INTEGER;
}

function toRow(agentId: string, { arrival, recorded }: ArrivedStep): Tables['turn_steps'] {
  const { step, sender, proposalId, isRepeatable, key = null } = recorded;
  return {
    agentId,
    arrival,
    sender,
    number: toProposalNumber(proposalId) ?? null,
    digest: step.digest,
    identity: identifyStep(step.digest, isRepeatable ? recorded : undefined),
    key,
    item: toItemKey(step) ?? null,
    isCited: 0,
    content: JSON.stringify(recorded),
  };
}
