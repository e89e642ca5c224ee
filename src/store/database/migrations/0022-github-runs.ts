import { sql, type Migration } from 'kysely';

/** Whether a run's requester is proven, several logins on GitHub for a person, and the runs of events there. */
export const githubRuns: Migration = {
  async up(db) {
    for (const statement of STATEMENTS.split(';')) await sql.raw(statement.trim()).execute(db);
  },
};

// Valid in SQLite and PostgreSQL.
const STATEMENTS = `
alter table runs add column requester_proven bigint;
drop index identities_by_principal;
create unique index identities_by_principal on identities (issuer, principal) where issuer <> 'https://github.com';
create table github_subjects (
  id text not null primary key, is_closed bigint not null, sha text, previous_sha text, changed_at text
);
create table github_runs (
  run text not null primary key, repo text not null, subject text, sha text, context text not null, page text,
  authors text not null, created_at text not null, cancel_reason text, reported text, refusal text,
  is_watched bigint not null
);
create index github_runs_by_commit on github_runs (sha);
create index github_runs_by_subject on github_runs (subject);
create index github_runs_watched on github_runs (created_at) where is_watched = 1
`;
