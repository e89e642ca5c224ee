import { describe, expect, it } from 'vitest';
import type { JsonObject } from '../../../../src/contract/json.ts';
import { listTitleArguments, titleToolCall } from '../../../../src/integrations/mcp/kinds/title.ts';

const REPO = { owner: 'ana', repo: 'shop' };
const PROSE = 'Duplicate of #1, so please follow that issue.';

function title(tool: string, required: JsonObject, optional: JsonObject = {}, key?: string[]): string {
  const kind = { name: `server/${tool}`, tool, hasNamesake: false, ...(key && { key }) };
  return titleToolCall(kind, Object.keys(required), { ...optional, ...required });
}

describe("a call's title", () => {
  it.each<[string, string, JsonObject, JsonObject?]>([
    ['Merge PR: ana/shop #9', 'merge_pr', { ...REPO, pull_number: 9 }, { merge_style: 'squash', title: 'Fix it' }],
    ['Merge pull request: ana/shop #9', 'merge_pull_request', { ...REPO, pullNumber: 9 }],
    ['Update issue: ana/shop #1', 'update_issue', { ...REPO, issue_number: 1 }, { milestone: 2 }],
    ['Create issue comment: ana/shop #2', 'create_issue_comment', { ...REPO, index: 2, body: PROSE }],
    ['Edit milestone: ana/shop, number 2', 'edit_milestone', { ...REPO, number: 2 }],
    [
      'Create release: ana/shop, tag v1.5.0',
      'create_release',
      { ...REPO, tag_name: 'v1.5.0', target: 'main', title: 'v1.5.0' },
    ],
    [
      'Issue write: create, ana/shop, Checkout is slow',
      'issue_write',
      { method: 'create', ...REPO },
      { title: 'Checkout is slow', body: PROSE },
    ],
    ['Write file: docs/a.md', 'write_file', { path: 'docs/a.md', content: 'Hi' }],
    ['Verify addresses: address home', 'verify_addresses', { address: 'home' }, { mode: 'fast' }],
    ['Clear statuses: status away', 'clear_statuses', { status: 'away' }, { mode: 'fast' }],
    ['Prune: branches a and b', 'prune', { branches: ['a', 'b'] }, { mode: 'fast' }],
    ['Restock: SKUs A1 and B2', 'restock', { skus: ['A1', 'B2'] }, { mode: 'fast' }],
    ['Delete: key cart:7', 'delete', { key: 'cart:7' }],
    ['Cancel order: #W51', 'cancel_order', { order_id: '#W51', reason: 'unwanted' }],
    ['Create invoice: customer cus_7', 'create_invoice', { customer: 'cus_7' }],
    ['Send certificate: user mei_7, amount 200', 'send_certificate', { user_id: 'mei_7', amount: 200 }],
    ['Create entities: Ana and Ben', 'create_entities', { entities: [{ name: 'Ana' }, { name: 'Ben' }] }],
    [
      'Post page: parent page 1f2e, Agenda',
      'API-post-page',
      { parent: { page_id: '1f2e' }, properties: { title: [{ text: { content: 'Agenda' } }] } },
    ],
  ])('is %s', (expected, tool, required, optional) => {
    expect(title(tool, required, optional)).toBe(expected);
  });

  it.each<JsonObject>([
    { sql: 'VACUUM' },
    { query: 'DELETE FROM drafts WHERE id = 7' },
    { statements: ['BEGIN', 'COMMIT'] },
    { commit_message: 'Fix' },
    { value: 'on' },
    { command: 'rm -rf build' },
    { anything: PROSE },
    { source: 'let a = 1; let b = 2;' },
    { name: 'two\nlines' },
    { title: 'A long title '.repeat(9).trim() },
    { request: { body: { title: 'Inside' } } },
  ])('has no prose: %j', (payload) => {
    expect(title('execute_sql', payload)).toBe('Execute SQL');
  });

  it.each<[string, (n: number) => JsonObject, ((n: number) => JsonObject)?]>([
    ['a long path', (n) => ({ source: `/home/ana/${'books/'.repeat(15)}${n}.pdf`, destination: '/home/ana/archive' })],
    ['a branch', (n) => ({ ...REPO, title: 'Update', head: `fix-${n}`, base: 'main' })],
    ['a line', () => ({ ...REPO, pullNumber: 8, path: 'a.ts', body: PROSE }), (n) => ({ line: n })],
    ['an optional ID', () => ({ method: 'delete', ...REPO }), (n) => ({ id: n })],
    ['an unusual name', (n) => ({ account_id: 7, vehicle: `van-${n}` })],
    ['an optional unusual name', () => ({ project_id: 7 }), (n) => ({ vehicle: `van-${n}` })],
    ['an optional place', () => ({ name: 'web' }), (n) => ({ namespace: `team-${n}` })],
    ['a list', (n) => ({ order_id: 'A-1', item_ids: [7, n] })],
    ['a nested ID', (n) => ({ request: { order_id: n } })],
  ])('tells subjects apart by %s', (_, required, optional) => {
    expect(title('act', required(1), optional?.(1))).not.toBe(title('act', required(2), optional?.(2)));
  });

  it("doesn't depend on the order in which the model wrote the arguments", () => {
    expect(title('act', {}, { branch: 'main', path: 'a.md' })).toBe(title('act', {}, { path: 'a.md', branch: 'main' }));
  });

  it("leaves out a whole identifier that doesn't fit, and shows that one is missing", () => {
    const long = `/${'folder/'.repeat(30)}a.txt`;

    expect(title('move_file', { source: long, destination: 'b.txt' })).toBe('Move file: destination b.txt, …');
    expect(title('write_file', { path: long })).toBe('Write file');
  });

  it('has no secret', () => {
    expect(title('log_in', { user: 'ana', password: 'correct horse' })).toBe('Log in: user ana');
  });

  it('has only the key, unless that is prose', () => {
    expect(title('refund', { order: 17, customer: 'ana' }, {}, ['order'])).toBe('Refund: order 17');
    expect(title('post', { channel: 'news', text: 'Hi' }, {}, ['text'])).toBe('Post: channel news');
  });

  it('names the server if another has the same tool', () => {
    const kind = { name: 'db/execute_sql', tool: 'execute_sql', hasNamesake: true };

    expect(titleToolCall(kind, [], { sql: 'VACUUM' })).toBe('Execute SQL in db');
  });
});

describe('the arguments that a title stands in for', () => {
  const list = (payload: JsonObject) =>
    listTitleArguments({ name: 'git/delete_file', tool: 'delete_file', hasNamesake: false }, [], payload).toSorted();

  it("are its plain values, and not a list or what it doesn't show", () => {
    expect(list({ ...REPO, path: 'a.md', message: PROSE, isForced: true })).toEqual(['owner', 'path', 'repo']);
    expect(list({ path: ['a.md', 'b.md'] })).toEqual([]);
  });

  it("don't include a value that reads like two", () => {
    expect(list({ ...REPO, path: 'a.md, branch test' })).toEqual(['owner', 'repo']);
  });

  it("don't include a number that stands alone", () => {
    expect(list({ file_id: 5 })).toEqual([]);
  });

  it("don't include values that have the same label", () => {
    expect(list({ path: 'a.md', project_id: 5, project_number: 7 })).toEqual(['path']);
  });
});
