import type { Kysely, Transaction } from 'kysely';
import type { LedgerFact } from '../../contract/ledger.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { ACTIONS_OWNER, ALL_AGENTS, type SeenNames, type RuleSource } from '../../contract/rules.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import type { RecordedRestriction } from '../../policy/restriction.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts } from '../ledger.ts';

type Key = Pick<RuleSource, 'owner' | 'kind'>;

/** A source as it is to be stored. `text` is that of a version which may be new. */
export interface SourceChange extends Omit<RuleSource, 'by' | 'since' | 'revision'> {
  readonly text?: string | undefined;
}

export interface RulesAuthor {
  /** Null for a server that follows a file. */
  readonly by: string | null;
  readonly reason?: string | undefined;
}

const RECENT_CALLS = 300;

/** The sources and versions of rules. The ledger records each change in the run `rules`. */
export function createRules(database: Database) {
  return {
    /** Returns the sources of an owner and those for all agents. Without an owner, returns those of all agents. */
    listSources: (owner?: string): Promise<RuleSource[]> =>
      database.read((db) =>
        db
          .selectFrom('rule_sources')
          .selectAll()
          .where((eb) => (owner === undefined ? eb('kind', '!=', 'project') : eb('owner', 'in', [owner, ALL_AGENTS])))
          .execute(),
      ),

    async getText(version: string): Promise<string> {
      const { text } = await database.read((db) =>
        db.selectFrom('rule_versions').select('text').where('version', '=', version).executeTakeFirstOrThrow(),
      );
      return JSON.parse(text) as string;
    },

    /** Returns the texts of those versions that are stored. */
    async mapTexts(versions: readonly string[]): Promise<Record<string, string>> {
      if (versions.length === 0) return {};
      const rows = await database.read((db) =>
        db
          .selectFrom('rule_versions')
          .select(['version', 'text'])
          .where('version', 'in', [...new Set(versions)])
          .execute(),
      );
      return Object.fromEntries(rows.map(({ version, text }) => [version, JSON.parse(text) as string]));
    },

    /**
     * Stores a source, and returns whether that changed it. With `revision`, which is 0 for a new source, stores
     * nothing if the source has another one.
     */
    save: ({ text, ...change }: SourceChange, author: RulesAuthor, revision?: number): Promise<boolean> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const before = await selectSource(tx, change);
        const current = before?.revision ?? 0;
        if ((revision ?? current) !== current) return false;
        const { owner, kind, file, folder, version, faults } = change;
        // Also if nothing changes: a restored database may have rules that were replaced after its backup.
        if (version !== null && text !== undefined)
          await recordApplied(database, tx, change, author, { file, version, text });
        if (before !== undefined && isSameSource(before, change)) return false;
        const columns = { file, folder, version, faults, by: author.by, since: now(), revision: current + 1 };
        if (version !== null && text !== undefined) {
          await tx
            .insertInto('rule_versions')
            .values({ version, text: JSON.stringify(text) })
            .onConflict((conflict) => conflict.doNothing())
            .execute();
        }
        await tx
          .insertInto('rule_sources')
          .values({ owner, kind, ...columns })
          .onConflict((conflict) => conflict.columns(['owner', 'kind']).doUpdateSet(columns))
          .execute();
        if (!isFallback(change)) await appendFacts(database, tx, [createFact('rules.stored', change, before, author)]);
        return true;
      }),

    /** Returns the removed source, or undefined if there was none. */
    remove: (key: Key, author: RulesAuthor): Promise<RuleSource | undefined> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const before = await selectSource(tx, key);
        if (before === undefined) return undefined;
        await tx.deleteFrom('rule_sources').where('owner', '=', key.owner).where('kind', '=', key.kind).execute();
        await recordApplied(database, tx, key, author);
        const removed = { ...before, version: null, faults: null };
        if (!isFallback(key)) await appendFacts(database, tx, [createFact('rules.removed', removed, before, author)]);
        return before;
      }),

    listRecentTools: (): Promise<SeenNames['tools']> => database.read(listRecentTools),
  };
}

/** Other sources need no copy, because servers read their files again. */
async function recordApplied(
  database: Database,
  tx: Transaction<Tables>,
  { owner, kind }: Key,
  { by, reason }: RulesAuthor,
  rules?: RecordedRestriction['rules'],
): Promise<void> {
  if (kind !== 'applied') return;
  const subject = { kind: 'rules', owner } as const;
  await database.recordRestriction(tx, { subject, by, reason, time: now(), ...omitUndefined({ rules }) });
}

export function isSameSource(one: SourceChange, other: SourceChange): boolean {
  return (['file', 'folder', 'version', 'faults'] as const).every((field) => one[field] === other[field]);
}

/** The file for agents without a source judges no call: an agent takes it as its own first. */
function isFallback({ owner, kind }: Key): boolean {
  return owner === ALL_AGENTS && kind === 'file';
}

function selectSource(db: Kysely<Tables>, { owner, kind }: Key): Promise<RuleSource | undefined> {
  return db
    .selectFrom('rule_sources')
    .selectAll()
    .where('owner', '=', owner)
    .where('kind', '=', kind)
    .executeTakeFirst();
}

function createFact(
  type: 'rules.stored' | 'rules.removed',
  { owner, kind, file, version, faults }: SourceChange,
  before: RuleSource | undefined,
  { by, reason }: RulesAuthor,
): LedgerFact {
  const source = owner === ACTIONS_OWNER ? 'actions' : kind;
  const agent = owner === ALL_AGENTS || source === 'project' || source === 'actions' ? null : owner;
  const previous = before?.version ?? null;
  const body = { source, file, version, previous, by, ...omitUndefined({ error: faults ?? undefined, reason }) };
  return { entryId: `rules/${crypto.randomUUID()}`, run: 'rules', agent, type, time: now(), body };
}

async function listRecentTools(db: Kysely<Tables>): Promise<SeenNames['tools']> {
  const tools = new Map<string, Set<string>>();
  // Literal conditions, because databases do not use a partial index for parameters.
  for (const ended of [0, 1]) {
    const rows = await db
      .selectFrom('requests')
      .innerJoin('tool_calls', 'tool_calls.id', 'requests.id')
      .select('state')
      .where((eb) => eb('requests.ended', '=', eb.lit(ended)))
      .orderBy('createdAt', 'desc')
      .limit(RECENT_CALLS)
      .execute();
    for (const { state } of rows) {
      const { target, payload } = (JSON.parse(state) as CallRequest).draft.request.action;
      const { tool } = target;
      if (typeof tool === 'string') tools.set(tool, new Set([...(tools.get(tool) ?? []), ...Object.keys(payload)]));
    }
  }
  return [...tools].map(([tool, names]) => ({ tool, arguments: [...names] }));
}

function now(): string {
  return new Date().toISOString();
}
