import { sql } from 'kysely';
import type { AgentTrust } from '../../contract/agent/trust.ts';
import type { RuleSource } from '../../contract/rules.ts';
import { toAgentTrust } from '../agent/trust.ts';
import type { Database } from '../database/database.ts';
import { CALL_RESULTS, sqlIsCall, sqlIsInSessionOf } from '../ledger-search.ts';
import { splitLedger } from '../ledger-windows.ts';

/** How often one line of one version has decided in one folder. Calls of stages and governed tools have no folder. */
export interface LineCount {
  readonly rule: string;
  readonly line?: number | undefined;
  readonly rulesVersion?: string | undefined;
  readonly folder?: string | undefined;
  count: number;
  /** How many of those needed approval. A call that is over budget cites the `allow` rule with the budget. */
  asked: number;
}

/** What the ledger and the table of requests say about the line that decided a call. */
export type Citation = Omit<LineCount, 'count' | 'asked'>;

/** Reads what the rules have done. */
export function createRuleFigures(database: Database) {
  return {
    listProjectSources: (): Promise<RuleSource[]> =>
      database.read((db) => db.selectFrom('rule_sources').selectAll().where('kind', '=', 'project').execute()),

    /** Counts the recorded calls since a time, of one agent or of all. */
    async countByLine(from: string, agent: string | undefined): Promise<LineCount[]> {
      const counts = new Map<string, LineCount>();
      const conditions = sql`(${sql.join(CALL_RESULTS.map(sqlIsCall), sql` or `)}) and time || '' >= ${from}
        ${agent === undefined ? sql`` : sql`and ${sqlIsInSessionOf(agent)}`}`;
      for await (const window of splitLedger(database, { from })) {
        const query = sql<{
          type: string;
          body: string;
        }>`select type, body from ledger where ${window} and ${conditions}`;
        for (const { type, body } of (await database.read((db) => query.execute(db))).rows) {
          const { rule = '', line, rulesVersion, folder } = JSON.parse(body) as Partial<LineCount>;
          const key = JSON.stringify([rule, line, rulesVersion, folder]);
          const counted = counts.get(key) ?? { rule, line, rulesVersion, folder, count: 0, asked: 0 };
          counted.count += 1;
          if (type === 'call.asked') counted.asked += 1;
          counts.set(key, counted);
        }
      }
      return [...counts.values()];
    },

    /** Returns the rule that has judged each action of a run since a time, by the action's ID. */
    async mapJudgedActions(from: string): Promise<Map<string, Citation>> {
      const actions = new Map<string, Citation>();
      for await (const window of splitLedger(database, { from })) {
        const query = sql<{ body: string }>`select body from ledger
          where ${window} and type || '' = 'draft.judged' and time || '' >= ${from}`;
        for (const { body } of (await database.read((db) => query.execute(db))).rows) {
          const {
            draftId,
            rule = '',
            line,
            rulesVersion,
          } = JSON.parse(body) as Partial<Citation> & { draftId: string };
          actions.set(draftId, { rule, line, rulesVersion, folder: '' });
        }
      }
      return actions;
    },

    /** Returns the agents and sessions that were revoked since a time and still are, the latest first. */
    async listRevoked(since: string): Promise<AgentTrust[]> {
      const rows = await database.read((db) =>
        db.selectFrom('trust').selectAll().where('revokedAt', '>=', since).orderBy('revokedAt', 'desc').execute(),
      );
      return rows.map((row) => toAgentTrust(row.agent, row));
    },
  };
}
