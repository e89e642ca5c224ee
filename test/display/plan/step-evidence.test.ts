import { describe, expect, it } from 'vitest';
import type { ShownRead } from '../../../src/contract/agent/shown-reads.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { listEvidence } from '../../../src/display/plan/step-evidence.ts';

const SHOP = { owner: 'ana', repo: 'shop' };

function read(tool: string, input: JsonObject, result: unknown, outcome: ShownRead['outcome'] = 'read'): ShownRead {
  const text = typeof result === 'string' ? result : JSON.stringify(result);
  return { tool, input, outcome, text, count: 1, time: '2020-01-01T00:00:00.000Z' };
}

const find = (kind: string, payload: JsonObject, reads: ShownRead[]) =>
  listEvidence([{ kind, target: {}, payload }], reads)[0];
const issue = (number: number, title: string, more = {}) => ({
  id: 100 + number,
  number,
  title,
  user: { login: 'ben' },
  ...more,
});

describe('what the agent read about a step', () => {
  it("is its subject's item in a list, and what each ID among its values stands for", () => {
    const reads = [
      read('git/list_issues', SHOP, [issue(7, 'Saved card disappears'), issue(8, 'Saved address disappears')]),
      read('git/list_milestones', SHOP, {
        items: [
          { id: 8, title: '3.2' },
          { id: 4, title: '3.3' },
        ],
      }),
    ];

    expect(find('git/update_issue', { ...SHOP, issue_number: 8, milestone: 4 }, reads)).toEqual([
      {
        index: 0,
        source: 'List issues',
        line: 'Number: 8; Title: Saved address disappears; ID: 108 (and 1 more field)',
        whole: expect.stringContaining('ben'),
      },
      { index: 1, source: 'List milestones', line: 'ID: 4; Title: 3.3' },
    ]);
  });

  it.each([
    ['addresses', 'address_id'],
    ['statuses', 'statusId'],
    ['branches', 'branch_id'],
    ['caches', 'cache_id'],
    ['skus', 'sku_id'],
    ['data', 'data_id'],
  ])('is an item of the list of %s for its %s', (plural, argument) => {
    const reads = [read(`crm/list_${plural}`, {}, [{ id: 4, name: 'Main' }])];

    expect(find('crm/update_order', { [argument]: 4 }, reads)).toHaveLength(1);
  });

  it('has the comments of the latest read of that subject', () => {
    const comments = [
      { user: { login: 'ben' }, body: 'Approved.' },
      { user: { login: 'chloe' }, body: 'Requesting changes.' },
    ];
    const pull = (count: number) =>
      read(
        'git/get_pull',
        { ...SHOP, pull_number: 3 },
        issue(3, 'Cache', { requested_reviewers: [], comments: comments.slice(0, count) }),
      );

    expect(find('git/merge_pr', { ...SHOP, pull_number: 3 }, [pull(1), pull(2)])).toMatchObject([
      { index: 1, comments: ['ben wrote: “Approved.”', 'chloe wrote: “Requesting changes.”'] },
    ]);
  });

  it.each([
    ['another repository', read('git/get_issue', { ...SHOP, repo: 'app', issue_number: 7 }, issue(7, 'Other'))],
    ['another server', read('staging/get_issue', { ...SHOP, issue_number: 7 }, issue(7, 'Other'))],
    ['another kind of thing', read('git/list_labels', SHOP, [{ id: 7, number: 7 }])],
    ['only the repository', read('git/get_repo', SHOP, { id: 1, name: 'shop' })],
    ['a read that failed', read('git/get_issue', { ...SHOP, issue_number: 7 }, 'Not found', 'failed')],
  ])('is never about %s', (_what, other) => {
    expect(find('git/update_issue', { ...SHOP, issue_number: 7 }, [other])).toEqual([]);
  });

  it("isn't another kind of thing that was read with the same `id`", () => {
    const reads = [read('crm/get_invoice', { id: 2 }, { id: 2, name: 'Test data' })];

    expect(find('crm/delete_invoice', { id: 2 }, reads)).toHaveLength(1);
    expect(find('crm/delete_customer', { id: 2 }, reads)).toEqual([]);
  });

  it('is a comparison if the step overwrites a file', () => {
    const [was, willBe] = ['port: 80\nverify: true\nretries: 3\n', 'port: 80\nretries: 3\n'];
    const reads = [read('files/read_text_file', { path: 'a.yaml' }, was)];

    expect(find('files/write_file', { path: 'a.yaml', content: willBe }, reads)).toMatchObject([
      { change: { was, willBe } },
    ]);
  });

  it('is the whole of a short file, and the start of a long one', () => {
    const quote = (clauses: number) => {
      const file = read('files/read_text_file', { path: 'a.txt' }, `${'A clause.\n'.repeat(clauses)}Signed by Ana`);
      return find('files/move_file', { source: 'a.txt' }, [file]);
    };

    expect(quote(40)).toMatchObject([{ line: expect.stringMatching(/Signed by Ana$/) }]);
    expect(quote(60)).toMatchObject([
      { line: expect.stringMatching(/^A clause.{200,240}…$/), whole: expect.stringMatching(/Signed by Ana$/) },
    ]);
  });

  describe('for an SQL statement', () => {
    const rows = (table: string, text: string) => read('db/execute_sql', { sql: `SELECT * FROM ${table}` }, text);
    const reads = [
      rows('returns', "[{'id': 46, 'order_id': 7318, 'amount': Decimal('42.95'), 'on': datetime.date(2020, 1, 5)}]"),
      rows('customers', JSON.stringify(Array.from({ length: 50 }, (_, id) => ({ id })))),
    ];

    it('is the rows whose IDs it has, from the tables that it names', () => {
      const sql = 'INSERT INTO refunds (return_id, amount) VALUES (46, 12.46)';

      expect(find('postgres/execute_sql', { sql }, reads)).toEqual([
        { index: 0, source: 'returns in db', line: 'ID: 46; Order ID: 7318; Amount: 42.95; On: 2020-01-05' },
      ]);
    });

    it.each(['<> 3', '!= 3', '> 3', 'NOT IN (3)'])("isn't the row that `id %s` spares", (condition) => {
      expect(find('db/execute_sql', { sql: `DELETE FROM customers WHERE id ${condition}` }, reads)).toEqual([]);
    });

    describe('with a text as its key', () => {
      const table = (name: string, list: object[]) => rows(name, JSON.stringify(list));
      const shop = [
        table('products', [
          { sku: 'TN-200', status: 'active' },
          { sku: 'TN-300', status: 'active' },
        ]),
        table('promotions', [
          { sku: 'TN-200', until: 'May' },
          { sku: 'TN-200', until: 'June' },
        ]),
        table('invoices', [{ number: 'A-107' }]),
      ];
      const findSources = (sql: string) => find('db/execute_sql', { sql }, shop)?.map(({ source }) => source);

      it('is the rows with that text in the column that it names, starting with a unique one', () => {
        expect(find('db/execute_sql', { sql: "UPDATE products SET price = 9 WHERE sku = 'TN-200'" }, shop)).toEqual([
          { index: 0, source: 'products', line: expect.stringContaining('TN-200') },
          { index: 1, source: 'promotions', line: expect.stringContaining('May') },
          { index: 1, source: 'promotions', line: expect.stringContaining('June') },
        ]);
      });

      it('includes the row that a new one refers to', () => {
        expect(findSources("INSERT INTO orders (sku, note) VALUES ('TN-300', 'It''s not urgent')")).toEqual([
          'products',
        ]);
      });

      it("isn't the row of a value that it sets, or of a short code", () => {
        const countries = table('countries', [{ code: 'DE' }]);
        const sql = "INSERT INTO coupons (code) VALUES ('DE')";

        expect(findSources("UPDATE products SET sku = 'TN-200' WHERE sku IN ('XX-900', 'TN-300')")).toEqual([
          'products',
        ]);
        expect(find('db/execute_sql', { sql }, [countries])).toEqual([]);
      });

      it('only has a `number` from a table that it names', () => {
        expect(findSources("DELETE FROM invoices WHERE number = 'A-107'")).toEqual(['invoices']);
        expect(findSources("DELETE FROM credit_notes WHERE number = 'A-107'")).toEqual([]);
      });

      it.each([
        "sku <> 'TN-200'",
        "sku > 'TN-200'",
        "sku IS DISTINCT FROM 'TN-200'",
        "NOT sku = 'TN-200'",
        "sku NOT IN ('TN-200')",
        "true -- AND sku = 'TN-200'",
        "name = 'TN-200' AND sku = 'XX-900'",
        "status = 'active'",
      ])('has no row for `%s`', (condition) => {
        expect(findSources(`DELETE FROM products WHERE ${condition}`)).toEqual([]);
      });
    });

    it('says so if there are more rows than it shows', () => {
      const found = find(
        'db/execute_sql',
        { sql: 'DELETE FROM customers WHERE id IN (1, 2, 3, 4, 5, 6, 7, 8)' },
        reads,
      );

      expect(found).toHaveLength(7);
      expect(found?.at(-1)).toMatchObject({ line: expect.stringContaining('more') });
    });
  });
});
