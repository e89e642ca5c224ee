import { SqliteAdapter, sql, type Migration } from 'kysely';

/** Makes the database refuse changes to the ledger. The owner of the database can still drop these triggers. */
export const appendOnlyLedger: Migration = {
  async up(db) {
    const statements = db.getExecutor().adapter instanceof SqliteAdapter ? SQLITE : POSTGRESQL;
    for (const statement of statements) await sql.raw(statement).execute(db);
  },
};

const REFUSAL = 'the ledger is append-only';

const SQLITE = ['update', 'delete'].map(
  (change) => `create trigger ledger_no_${change} before ${change} on ledger
begin
  select raise(abort, '${REFUSAL}');
end`,
);

const POSTGRESQL = [
  `create function refuse_ledger_change() returns trigger language plpgsql as $$
begin
  raise exception '${REFUSAL}';
end
$$`,
  `create trigger ledger_no_change before update or delete or truncate on ledger
for each statement execute function refuse_ledger_change()`,
];
