import { randomBytes } from 'node:crypto';
import { sql, type Migration } from 'kysely';

/** Several budgets for one call, a total for each value of `by`, and what an edited line needs to inherit spending. */
export const budgets: Migration = {
  async up(db) {
    for (const statement of STATEMENTS.split(';')) await sql.raw(statement.trim()).execute(db);
    // Every backup must have the key, or the claims that a restore adds would count under other digests.
    const secret = randomBytes(32).toString('base64url');
    await sql`insert into channel_secrets (name, secret) values ('budgets', ${secret})`.execute(db);
  },
};

// Valid in SQLite and PostgreSQL. Earlier uses do not name their project, so those of agents that may work in one are
// also copied to the owner 'project ', from which each project inherits. Totals are rebuilt by the next use.
const STATEMENTS = `
create table new_budget_uses (
  draft_id text not null, agent text not null, budget text not null, part text not null default '',
  amount bigint not null, used_at text not null, primary key (draft_id, agent, budget)
);
insert into new_budget_uses (draft_id, agent, budget, amount, used_at)
  select draft_id, agent, budget, amount, used_at from budget_uses
  union all select draft_id, 'project ', budget, amount, used_at from budget_uses
    where agent not in (select principal from tokens) or agent in (
      select agent from (select distinct agent from budget_uses) as spenders, agent_sessions as sessions
      where sessions.folder <> '' and sessions.id like spenders.agent || '/%')
  union all select id, 'watched ' || agent, budget, amount, time from watched_calls where budget is not null;
drop table budget_uses;
alter table new_budget_uses rename to budget_uses;
create index budget_uses_by_time on budget_uses (agent, budget, part, used_at);
alter table watched_calls drop column budget;
alter table watched_calls drop column amount;
drop table budget_totals;
create table budget_totals (
  agent text not null, budget text not null, part text not null, since text not null, spent bigint not null,
  primary key (agent, budget, part)
);
create table budgets (
  agent text not null, budget text not null, used_at text not null, peers text not null, heirs text not null,
  primary key (agent, budget)
);
insert into budgets select agent, budget, max(used_at), '', '' from budget_uses group by agent, budget
`;
