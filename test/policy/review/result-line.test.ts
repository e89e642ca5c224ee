import { describe, expect, it } from 'vitest';
import { abridgeResult, summarizeResult } from '../../../src/policy/review/result-line.ts';

const ISSUE = {
  id: 4711,
  url: 'https://git.example/api/v1/repos/ana/shop/issues/1',
  user: { id: 1, login: 'ana', avatar_url: `https://git.example/avatars/${'a'.repeat(200)}` },
  body: 'Steps to reproduce. '.repeat(40),
  milestone: null,
  ...Object.fromEntries(Array.from({ length: 30 }, (_, index) => [`counter_${index}`, index])),
  state: 'closed',
  title: 'Checkout fails',
  number: 1,
  html_url: 'https://git.example/ana/shop/issues/1',
};
const ISSUE_LINE = {
  line: 'Number: 1; Title: Checkout fails; State: closed (and 34 more fields)',
  link: ISSUE.html_url,
};

describe('a result in one line', () => {
  it.each([
    [{ result: [{ type: 'text', text: 'No results', annotations: null, _meta: null }] }, 'No results'],
    [{ content: 'Successfully wrote to docs/a.md' }, 'Successfully wrote to docs/a.md'],
    [{ text: '{"ticket":"HD-4711"}' }, 'Ticket: HD-4711'],
    [{ text: '{"id":9007199254740993}' }, 'ID: 9007199254740993'],
    [{ deleted: 0, isDone: false }, 'Deleted: 0; Is done: false'],
    [{ text: '', items: [] }, 'none'],
    [{ text: '' }, ''],
  ])('has nothing to fold for %j', (receipt, line) => {
    expect(summarizeResult(receipt)).toEqual({ line });
  });

  it('has what identifies a large result and its page, and keeps the rest', () => {
    const { milestone: _empty, ...rest } = ISSUE;

    expect(summarizeResult({ Result: ISSUE })).toEqual({ ...ISSUE_LINE, rest });
  });

  it("starts with the server's warning", () => {
    expect(summarizeResult({ ...ISSUE, warning: '2 labels were skipped' }).line).toMatch(/^Warning: 2 labels/);
  });

  it.each([
    [{ errors: ['Label not found'] }, 'Errors: Label not found'],
    [{ error: { message: 'Label not found' } }, 'Error: Message: Label not found'],
  ])('starts with the error in %j', (problem, start) => {
    expect(summarizeResult({ id: 1, name: 'a', status: 'ok', ...problem }).line).toBe(
      `${start}; ID: 1; Name: a (and 1 more field)`,
    );
  });

  it.each([
    [{ success: true, invoice: { id: 'in_7', total: 5 } }, 'Invoice ID: in_7; Success: true (and 1 more field)'],
    [
      { ok: true, message: 'Created', data: { user: { id: 7 } } },
      'User ID: 7; Message: Created; Ok: true (and 1 more field)',
    ],
    [{ success: true, a: 1, b: 2, c: 3, refundId: 'R-1' }, 'Refund ID: R-1; A: 1; B: 2 (and 2 more fields)'],
    [{ id: 7, errors: [], success: false }, 'Success: false; ID: 7 (and 1 more field)'],
  ])('leads with what is new in %j, and counts what it leaves out', (receipt, line) => {
    expect(summarizeResult(receipt)).toEqual({ line, rest: receipt });
  });

  it('keeps the whole of a text that it cuts', () => {
    const { line, rest } = summarizeResult({ text: ISSUE.body });

    expect(line).toHaveLength(120);
    expect(rest).toBe(ISSUE.body);
  });

  it.each(['javascript:alert(1)', 'https://git.example/\u202Ea', '//git.example'])("doesn't link to %j", (url) => {
    expect(summarizeResult({ url }).link).toBeUndefined();
  });

  it('is redacted, also in JSON that arrives as text', () => {
    const shown = summarizeResult({ text: '{"name":"ci","password":"correct horse"}' });

    expect(JSON.stringify(shown)).not.toContain('horse');
  });

  it('is the same after the result was abridged for a later plan', () => {
    const json = abridgeResult(ISSUE, 300)!;

    expect(json.length).toBeLessThan(330);
    expect(summarizeResult(JSON.parse(json))).toMatchObject(ISSUE_LINE);
  });
});
