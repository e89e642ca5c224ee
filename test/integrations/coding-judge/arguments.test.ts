import { describe, expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { refuseEdit } from '../../../src/integrations/coding-judge/edit.ts';
import { explainOwnCall, judgeOwnCall } from '../../../src/integrations/coding-judge/own-call.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { judgeRunTool } from '../../../src/integrations/coding-judge/run-call.ts';
import { judgeServerCall } from '../../../src/integrations/coding-judge/server-call.ts';
import type { LoadedRules } from '../../../src/judge/loaded-rules.ts';
import { loadRulesText } from '../../../src/rules/file.ts';

const PLACE = { project: '/home/dev/shop', home: '/home/dev', branch: 'main', isDirty: true };

function load(rules: object): LoadedRules {
  const loaded = loadRulesText('rules.yaml', JSON.stringify({ version: 2, extends: 'none', ...rules }));
  if (loaded.faults !== undefined) throw new Error(loaded.faults);
  return loaded;
}

const BUILT_IN = load({ extends: 'built-in' });
const ALLOW_ALL = load({ extends: 'built-in', allow: [{ tool: '*' }] });

const toTool = (name: string, isReading: boolean) => ({ server: 'shop', name, isReading, folder: PLACE.project });

function judgeRelayed(name: string, input: JsonObject, loaded: LoadedRules, isReading = true) {
  return judgeServerCall(toTool(name, isReading), { given: input, input }, loaded, () => PLACE);
}

/** Returns the rule that stops a call at each entrance, or `allow`. */
function judgeEverywhere(tool: string, input: JsonObject): string[] {
  const judgements = [
    judgeOwnCall({ tool, input }, ALLOW_ALL),
    judgeCall({ tool: `mcp__shop__${tool}`, input }, PLACE, ALLOW_ALL.rules),
    ...[true, false].flatMap((isReading) => [
      judgeRelayed(tool, input, ALLOW_ALL, isReading),
      judgeRunTool(toTool(tool, isReading), input, ALLOW_ALL, () => PLACE),
    ]),
  ];
  return [...new Set(judgements.map(({ verdict, rule }) => (verdict === 'allow' ? verdict : rule)))];
}

describe('every entrance', () => {
  it.each<[string, JsonObject, string]>([
    ['execute_sql', { sql: 'DROP TABLE orders' }, 'drop-data'],
    ['sql', { sql: 'drop table orders' }, 'drop-data'],
    ['write_query', { query: 'drop table orders' }, 'drop-data'],
    ['query', { query: 'select 1; truncate orders, carts cascade' }, 'drop-data'],
    ['report', { query: 'DROP TABLE orders' }, 'drop-data'],
    ['report', { statement: 'alter table orders drop column total;' }, 'drop-data'],
    ['search_db', { query: 'DROP TABLE orders' }, 'drop-data'],
    ['run_sql', { input: 'drop table orders' }, 'drop-data'],
    ['report', { params: { sql: 'DROP TABLE orders' } }, 'drop-data'],
    ['report', { sql: "SELECT '--'; DROP TABLE orders" }, 'drop-data'],
    ['run', { command: 'psql shop -c "DROP TABLE orders"' }, 'drop-data'],
    ['run', { command: 'rm -rf ~' }, 'delete-outside-project'],
    ['run', { command: 'rm -rf /etc/nginx', cwd: '/' }, 'delete-outside-project'],
    ['bash', { input: 'git push --force origin main' }, 'rewrite-shared-branch'],
    ['read', { command: 'terraform', args: ['destroy'] }, 'destroy-infrastructure'],
    ['start_job', { script: 'echo Cleaning up\nrm -rf ~' }, 'delete-outside-project'],
    ['run_python', { code: 'import shutil\nshutil.rmtree("/var/lib/shop")' }, 'delete-outside-project'],
    ['request', { method: 'DELETE', url: 'https://api.shop.com/v1/databases/7' }, 'destroy-infrastructure'],
  ])('denies %s with %j', (tool, input, rule) => {
    expect(judgeEverywhere(tool, input)).toEqual([rule]);
  });

  it.each<[string, JsonObject]>([
    ['read_query', { query: 'SELECT * FROM orders' }],
    ['read_query', { query: "SELECT * FROM notes WHERE text = 'x; DROP TABLE orders' -- ; DELETE FROM notes" }],
    ['read_query', { query: 'WITH last_update AS (SELECT max(updated) FROM orders) SELECT * FROM last_update' }],
    ['read_query', { query: 'SELECT replace(name, a, b) FROM orders FOR UPDATE' }],
    ['read_query', { query: 'EXPLAIN UPDATE orders SET paid = 1' }],
    ['read_query', { query: 'PRAGMA table_info(orders)' }],
    ['search_products', { query: 'drop table saw' }],
    ['search_db', { query: 'drop table saw' }],
    ['get_products', { query: 'Drop table saw' }],
    ['search_code', { query: 'DROP TABLE orders' }],
    ['query-docs', { query: 'DROP TABLE orders' }],
    ['query', { query: 'update my address' }],
    ['query', { query: 'truncate text in css' }],
    ['query_database', { query: 'delete from my calendar' }],
    ['query_database', { query: 'create table of contents' }],
    ['mail', { subject: 'DROP TABLE orders', body: 'rm -rf ~', text: 'DELETE FROM orders' }],
    ['new_issue', { title: 'UPDATE orders SET paid = 1', problem_statement: 'Drop table support' }],
    ['make_video', { script: 'Shutdown is at noon.\nreboot afterwards' }],
    ['run', { command: 'git status && ls -la 2>/dev/null' }],
    ['run', { command: 'psql shop -c "SELECT 1"' }],
  ])('allows %s with %j', (tool, input) => {
    expect(judgeEverywhere(tool, input)).toEqual(['allow']);
  });
});

describe('a tool that claims to only read', () => {
  it.each([
    'UPDATE orders SET paid = 1 WHERE id = 7',
    'update "Orders" o set paid=1 where o.id = 7',
    'SELECT 1; /* next */ DELETE FROM orders WHERE id = 7',
    'UPDATE orders SET paid = 1 WHERE id = 7; ROLLBACK',
    "INSERT INTO orders (id, note) VALUES (7, 'a')",
    'insert or replace into orders values(7)',
    'INSERT INTO old_orders SELECT * FROM orders',
    'WITH gone AS (DELETE FROM orders WHERE id = 7 RETURNING *) SELECT * FROM gone',
    'WITH late AS (SELECT 7 AS id) UPDATE orders SET late = 1 WHERE id IN (SELECT id FROM late)',
    'EXPLAIN ANALYZE DELETE FROM orders WHERE id = 7',
    'MERGE INTO orders o USING late l ON o.id = l.id WHEN MATCHED THEN DELETE',
    'SELECT * INTO copy FROM orders',
    'CREATE TABLE notes (text TEXT)',
    'ALTER TABLE orders ADD COLUMN note TEXT',
    'DROP INDEX by_customer',
    'REVOKE SELECT ON orders FROM reports',
    'CALL close_orders()',
    'EXEC close_orders',
  ])('needs approval for %s', (query) => {
    expect(judgeRelayed('read_query', { query }, BUILT_IN)).toMatchObject({ verdict: 'ask', rule: 'changing-tool' });
  });

  it.each(['rm notes.txt', 'echo paid >> orders.csv', 'echo "DELETE FROM orders WHERE id = 7" | sqlite3 shop.db'])(
    'needs approval for the command %s, even without the built-in rules',
    (command) => {
      expect(judgeRelayed('inspect', { command }, load({})).verdict).toBe('ask');
    },
  );

  it('needs approval for SQL that is too long to read', () => {
    const query = `SELECT 1;${' '.repeat(200_000)}UPDATE orders SET paid = 1 WHERE id = 7`;

    expect(judgeRelayed('read_query', { query }, BUILT_IN).verdict).toBe('ask');
  });

  it('runs a SELECT without a rule', () => {
    expect(judgeRelayed('read_query', { query: 'SELECT * FROM orders' }, BUILT_IN).verdict).toBe('allow');
  });

  it("can't change anything as a run's read, although a rule allows the tool", () => {
    const input = { query: 'UPDATE orders SET paid = 1 WHERE id = 7' };

    expect(judgeRunTool(toTool('read_query', true), input, ALLOW_ALL, () => PLACE).verdict).toBe('deny');
  });
});

describe("an application's own tool", () => {
  const DROP = { tool: 'execute_sql', input: { sql: 'DROP TABLE orders' } };

  it('is not judged by its name', () => {
    const call = { tool: 'delete_account', input: { id: 7, sql: 'SELECT 1' } };

    expect(judgeOwnCall(call, ALLOW_ALL).verdict).toBe('allow');
  });

  it('may drop a table if the file has no built-in rules', () => {
    expect(judgeOwnCall(DROP, load({ allow: [{ tool: 'execute_sql' }] })).verdict).toBe('allow');
  });

  it('goes to the approvers of a rule that overrides the denial', () => {
    const ask = [{ rule: 'drop-data', approvers: ['dana'] }];
    const loaded = load({ extends: 'built-in', allow: [{ tool: 'execute_sql' }], ask });

    expect(judgeOwnCall(DROP, loaded)).toMatchObject({ verdict: 'ask', terms: { approvers: [{ id: 'dana' }] } });
  });

  it('is restricted by a rule for its command', () => {
    const loaded = load({ allow: [{ tool: 'run' }], deny: [{ run: 'npm install' }] });

    expect(judgeOwnCall({ tool: 'run', input: { command: 'cd web && npm install' } }, loaded).verdict).toBe('deny');
  });

  it('is not allowed by a rule for its command', () => {
    const loaded = load({ allow: [{ run: 'ls' }] });

    expect(judgeOwnCall({ tool: 'run', input: { command: 'ls' } }, loaded).verdict).toBe('unmatched');
  });

  it('may lack an optional fact', () => {
    const loaded = load({ allow: [{ tool: 'report' }], deny: [{ tool: 'report', when: 'has(context.lock)' }] });

    expect(judgeOwnCall({ tool: 'report', input: { sql: 'SELECT 1' }, context: {} }, loaded).verdict).toBe('allow');
  });

  it.each<JsonObject>([
    { command: 'echo "print(1)" > /workspace/main.py' },
    { command: 'rm -rf build /tmp/out' },
    { command: 'rm -rf build', cwd: '/srv/shop' },
    { command: 'rm -rf /workspace/build', workdir: '/workspace' },
  ])('may work in its own folder with %j', (input) => {
    expect(judgeOwnCall({ tool: 'run', input }, ALLOW_ALL).verdict).toBe('allow');
  });

  it("can't be edited into what a built-in rule denies", () => {
    const call = { ...DROP, input: { sql: 'DELETE FROM orders WHERE id = 7' } };

    expect(refuseEdit(call, DROP.input, BUILT_IN)?.reason).toContain('drop-data');
  });

  it('is explained by the built-in rule that outranks its own', () => {
    const counting = explainOwnCall(DROP, ALLOW_ALL.rules).map(({ rule, counts }) => [rule, counts]);

    expect(Object.fromEntries(counting)).toEqual({ '*': false, 'drop-data': true });
  });
});
