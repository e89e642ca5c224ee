import { expect, it } from 'vitest';
import { describeOnSqlite } from '../../support/databases.ts';

describeOnSqlite('the time that a list takes', (fresh) => {
  // SQLite searches an index or reads it in order. Without an index it scans the table.
  it.each([
    ["select * from ledger where position > 0 and agent = 'packer' order by position limit 50", 'ledger_by_agent'],
    ["select * from ledger where position > 0 and type = 'violation' order by position limit 50", 'ledger_by_type'],
    [
      "select * from ledger where position > 0 and run = 'one' and coalesce(type, '') = 'violation' order by position",
      'ledger_by_run',
    ],
    ['select id from runs where ended_at is null order by started_at desc limit 1000', 'runs_unended'],
    ["select * from effect_claims where kind = 'webhook' and settled_at is null", 'effect_claims_by_kind'],
    ["select * from effect_claims where kind = 'webhook' and settled_at >= '2026'", 'effect_claims_by_kind'],
    [
      "select status, count(*) from requests where agent = 'a' and workflow_id like 'action/%' group by status",
      'requests_of_actions',
    ],
  ])('does not grow with the table: %s', async (statement, index) => {
    const database = await fresh();
    await (await database.open()).migrate();

    const plan = await database.query(`explain query plan ${statement}`);

    expect(plan).toEqual([expect.objectContaining({ detail: expect.stringContaining(`USING INDEX ${index}`) })]);
  });
});
