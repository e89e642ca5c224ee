import { isDeepStrictEqual } from 'node:util';
import { sql, type Kysely, type Migration, type RawBuilder } from 'kysely';
import type { ApprovalTerms, ApproverList } from '../../../contract/approval/terms.ts';
import { tryParseJson } from '../../../contract/json.ts';
import type { RequestState } from '../../../policy/approval/request-state.ts';
import { listLevels } from '../../../policy/approval/rights.ts';
import { addRequestCodes, addStageCode } from '../../../policy/old-data/add-codes.ts';
import { readLegacyWarnings } from '../../../policy/old-data/sentences.ts';
import type { RunRecord } from '../../../policy/run/record.ts';

const PAGE = 200;

/**
 * Gives the rows of 0.5.0 and earlier their codes, and each request the approvers as they were named. Versions stay,
 * because waiting workflows compare them.
 */
export const missingFields: Migration = {
  async up(db: Kysely<Tables>) {
    const memberships = await readMemberships(db);
    // No text filter can tell which requests lack a field, because a payload may have a key of the same name.
    await rewriteRows<RequestState>(db, 'requests', 'state', sql`true`, (stored) => {
      const state = addRequestCodes(stored);
      const { question } = state;
      if (question === undefined || Object.hasOwn(question, 'askedAs')) return state;
      return { ...state, question: { ...question, askedAs: listNamed(question.approval.terms, memberships) } };
    });
    await rewriteRows<Pick<RunRecord, 'stages'>>(db, 'runs', 'state', sql`state like '%"error":"%'`, (run) => ({
      ...run,
      stages: run.stages.map(addStageCode),
    }));
    await rewriteRows<McpDetails>(db, 'mcp_calls', 'details', sql`details like '%"concern":"%'`, (details) =>
      typeof details.concern === 'string' ? { ...details, concern: readLegacyWarnings(details.concern)[0] } : details,
    );
  },
};

/** Writes only the rows whose JSON changes. */
async function rewriteRows<Value>(
  db: Kysely<Tables>,
  tableName: string,
  columnName: string,
  filter: RawBuilder<unknown>,
  change: (value: Value) => Value,
): Promise<void> {
  const [table, column] = [sql.table(tableName), sql.ref(columnName)];
  for (let after = ''; ;) {
    const { rows } = await sql<{ id: string; json: string }>`select id, ${column} as json from ${table}
      where id > ${after} and ${filter} order by id limit ${PAGE}`.execute(db);
    for (const { id, json } of rows) {
      const changed = changeJson(json, change);
      if (changed === undefined) continue;
      // A worker that wasn't stopped may have claimed the action since.
      await sql`update ${table} set ${column} = ${changed} where id = ${id} and ${column} = ${json}`.execute(db);
    }
    const last = rows.at(-1);
    if (last === undefined) return;
    after = last.id;
  }
}

function changeJson<Value>(json: string, change: (value: Value) => Value): string | undefined {
  try {
    const stored = JSON.parse(json) as Value;
    const value = change(stored);
    return isDeepStrictEqual(value, stored) ? undefined : JSON.stringify(value);
  } catch {
    // A damaged row must not stop the upgrade. `ledger verify` reports it.
    return undefined;
  }
}

/** Returns each pair of a person and a group that the person has ever been in. */
async function readMemberships(db: Kysely<Tables>): Promise<Set<string>> {
  const memberships = new Set<string>();
  for (let after = -1; ;) {
    const entries = await db
      .selectFrom('ledger')
      .select(['sequence', 'body'])
      .where('run', '=', 'principals')
      .where('sequence', '>', after)
      .orderBy('sequence')
      .limit(PAGE)
      .execute();
    for (const { body } of entries) {
      const { principal, groups = [] } = (tryParseJson(body) ?? {}) as { principal?: string; groups?: string[] };
      for (const group of groups) memberships.add(JSON.stringify([principal, group]));
    }
    const last = entries.at(-1);
    if (last === undefined) return memberships;
    after = last.sequence;
  }
}

/** The terms only have the members of groups. Someone who has ever been in a group was asked through it, not by name. */
function listNamed(terms: ApprovalTerms, memberships: ReadonlySet<string>): ApproverList[] {
  return listLevels(terms).map((people) =>
    people.flatMap(({ id, groups }) => {
      const named = groups.filter((group) => !memberships.has(JSON.stringify([id, group])));
      return named.length > 0 || groups.length === 0 ? [{ id, groups: named }] : [];
    }),
  );
}

interface McpDetails {
  readonly concern?: unknown;
}

interface Tables {
  ledger: { run: string; sequence: number; body: string };
}
