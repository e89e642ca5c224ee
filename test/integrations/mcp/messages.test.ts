import { Readable } from 'node:stream';
import { assert, bigInt, json, property } from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createRedactor, LONG_SECRET } from '../../../src/integrations/mcp/credentials.ts';
import { findHeaderMismatch, mirrorHeaders } from '../../../src/integrations/mcp/headers.ts';
import { findDuplicateKey, parseExactly, rewriteJson } from '../../../src/integrations/mcp/json.ts';
import { admitPacket, createPacket, type Packet, type Rpc } from '../../../src/integrations/mcp/message.ts';
import { findMisspelledArgument } from '../../../src/values/misspelled-argument.ts';
import { readOutcome } from '../../../src/integrations/mcp/outcome.ts';
import { readJsonMessages } from '../../../src/integrations/mcp/response-body.ts';

describe('JSON', () => {
  it('keeps any value and the spelling of any number', () => {
    assert(
      property(json(), bigInt(), (value, integer) => {
        const text = `{"value":${value},"numbers":[${integer},1.0,1E3,-0]}`;
        expect(rewriteJson(text, (same: unknown) => same)).toBe(text);
        expect(findDuplicateKey(text)).toBeUndefined();
      }),
    );
  });

  it('gives rules only the integers as texts that would be rounded', () => {
    expect(
      parseExactly('[9007199254740991,-9007199254740993,"\\\\","12345678901234567890",0.12345678901234568]'),
    ).toEqual([9_007_199_254_740_991, '-9007199254740993', '\\', '12345678901234567890', 0.123_456_789_012_345_68]);
  });
});

describe("a client's message", () => {
  it.each([
    ['[{"id":1,"method":"tools/call","params":{"name":"pay"}}]', 'is not one JSON object'],
    ['{"id":1,"method":"ping"}{"id":2,"method":"tools/call"}', 'is not one JSON object'],
    ['{"id":1,"method":"tools/call","m\\u0065thod":"ping"}', 'ambiguous key'],
    ['{"id":1,"method":"ping","Method":"tools/call"}', 'ambiguous key'],
    ['{"id":1,"method":"tools/call","params":{"name":"get","NAME":"pay"}}', 'ambiguous key'],
    ['{"id":1,"method":"tools/call","params":{"name":"pay","arguments":{"a":[{"n":900,"n":1}]}}}', 'ambiguous key'],
    ['{"id":1,"Result":{"roots":[]}}', 'ambiguous key'],
    ['{"id":1,"method":["tools/call"]}', 'not a text'],
    ['{"method":"tools/call","params":{"name":"pay"}}', 'without an id'],
    ['{"id":1,"method":"tools/call","params":["pay"]}', 'without a name'],
    [undefined, 'larger than 64 MB'],
  ])('is refused if it is %s', (text, why) => {
    expect(admitPacket(text)).toMatchObject({ refusal: { rpc: { error: { message: expect.stringContaining(why) } } } });
  });

  it.each([
    [{ lines: [{ amount: 1 }, { amount: 1, Amount: 900 }] }, 'Amount'],
    [{ Lines: [] }, 'Lines'],
    [{ lines: [{ amount: 1 }], env: { PATH: '', Path: '' }, other: 1 }, undefined],
  ])('with the arguments %j has the misspelled one %s', (input, misspelled) => {
    const schema = { properties: { lines: { items: { properties: { amount: {} } } }, env: { type: 'object' } } };

    expect(findMisspelledArgument(input, schema)).toBe(misspelled);
  });

  it('stays one line', () => {
    expect(admitPacket('{"a":\r{"id":1}\n}')).toMatchObject({ text: '{"a": {"id":1} }' });
  });

  it('is repeated in headers, with the arguments that its tool names', () => {
    const _meta = { 'io.modelcontextprotocol/protocolVersion': '2026-07-28' };
    const packet = createPacket({
      id: 1,
      method: 'tools/call',
      params: { name: 'sql', arguments: { a: { b: 'Zürich' }, c: null }, _meta },
    });
    const schema = {
      properties: { a: { properties: { b: { 'x-mcp-header': 'Region' } } }, c: { 'x-mcp-header': 'C' } },
    };
    const headers = mirrorHeaders(packet, schema);

    expect(headers).toEqual({
      'mcp-protocol-version': '2026-07-28',
      'mcp-method': 'tools/call',
      'mcp-name': 'sql',
      'mcp-param-region': '=?base64?WsO8cmljaA==?=',
    });
    expect(findHeaderMismatch(packet, new Headers(headers), schema)).toBeUndefined();
    expect(findHeaderMismatch(packet, new Headers({ ...headers, 'mcp-name': 'get' }))).toBe('mcp-name');
  });
});

describe('the answer of a server', () => {
  const erring = (text: string): Rpc => ({ result: { isError: true, content: [{ type: 'text', text }] } });
  const read = (answer: Packet, isHarmless = false): string => {
    const report = readOutcome(answer, { kind: 'pay' }, isHarmless);
    return report.outcome === 'unknown' && report.hasErred ? 'erred' : report.outcome;
  };
  const click = 'TimeoutError: Timeout 5000ms exceeded.\n - waiting for element to be visible, enabled and stable';

  it.each([
    [erring('Insufficient funds'), 'erred', 'failed'],
    [{ error: { code: -32_002, message: 'Not found' } }, 'erred', 'failed'],
    [erring(click), 'erred', 'failed'],
    [erring(`${click}\n - performing click action`), 'unknown', 'failed'],
    [erring('column "timeout" does not exist\nLINE 1: select timeout from jobs'), 'erred', 'failed'],
    [erring('no such column: timeout'), 'erred', 'failed'],
    [erring('{"error":"timeout"}'), 'unknown', 'failed'],
    [erring('Server disconnected'), 'unknown', 'failed'],
    [{ error: { code: -32_602, message: 'Output validation error' } }, 'unknown', 'failed'],
    [{ error: { code: -32_602, message: 'timeout must be a number' } }, 'failed', 'failed'],
    [{ error: { code: -32_602, message: 'timeout of 30000ms exceeded' } }, 'unknown', 'failed'],
    [{ error: { code: -32_600, message: 'Invalid request', data: { cause: 'ECONNRESET' } } }, 'unknown', 'failed'],
    [{ error: { code: -32_603, message: 'Internal error', data: 'ETIMEDOUT' } }, 'unknown', 'failed'],
    [{ error: { code: -32_602, message: 'Invalid params', data: { field: 'timeout' } } }, 'failed', 'failed'],
    [erring('Invalid arguments for the bank: socket hang up'), 'unknown', 'failed'],
    [{ result: { content: [{ type: 'text', text: 'Error: the bank timed out' }] } }, 'unknown', 'happened'],
    [{ result: { content: [{ type: 'text', text: 'Error: insufficient funds' }] } }, 'erred', 'happened'],
    [{ result: { content: [], structuredContent: { success: false } } }, 'erred', 'happened'],
    [{ result: { content: [], structuredContent: { error: 'declined' } } }, 'erred', 'failed'],
    [{ result: { toolResult: { error: 'declined' } } }, 'erred', 'happened'],
    [{ result: { content: [{ type: 'text', text: 'Closed the session that timed out' }] } }, 'erred', 'happened'],
    [erring('Unknown tool: pay'), 'failed', 'failed'],
  ])('%j means %s, and for a reversible tool %s', (rpc, plain, reversible) => {
    expect([false, true].map((each) => read(createPacket(rpc), each))).toEqual([plain, reversible]);
  });

  it.each([
    [403, 'failed'],
    [424, 'unknown'],
    [500, 'erred'],
    [502, 'unknown'],
  ])('with an error and HTTP status %i means %s', (status, outcome) => {
    const packet = createPacket({ error: { code: -32_000, message: 'No' } });

    expect(read({ ...packet, status })).toBe(outcome);
  });

  it.each([
    [400, 'unknown'],
    [429, 'failed'],
  ])('with a timeout and HTTP status %i means %s', (status, outcome) => {
    const packet = createPacket({ error: { code: -32_000, message: 'Timed out' } });

    expect(read({ ...packet, status })).toBe(outcome);
  });

  it("keeps the addresses in the client's other variables", () => {
    const url = 'postgres://shop_user_2026:password-of-the-shop@db/shop';

    expect(createRedactor({ command: 'x', args: [], env: {} }, { DATABASE_URL: url }, LONG_SECRET)(url)).toBe(url);
  });

  it.each([
    ['GIT_AUTHOR_NAME', 'Ada King-Lovelace', false],
    ['GIT_AUTHOR_EMAIL', 'ada@shop.example', false],
    ['GIT_AUTHOR_DATE', '2020-01-01T10:00:00', false],
    ['CASSANDRA_KEYSPACE', 'orders_of_the_shop', false],
    ['SECRET_NAME', 'shop-database-login', false],
    ['AUTH_PROVIDER', 'active-directory', false],
    ['AUTHORIZATION', 'correct horse battery', true],
    ['AUTHOR_TOKEN', 'correct horse battery', true],
    ['KEYCLOAK_PASSWORD', 'correct horse battery', true],
    ['PGPASSWORD', 'correct horse battery', true],
    ['VAULT_SECRET_ID', 'correct horse battery', true],
    ['TOKEN_NAME', 'Zx81aa9fZx81aa9f', true],
  ])('hides the value of %s, %s: %s', (name, value, isHidden) => {
    const redact = createRedactor({ command: 'x', args: [], env: { [name]: value } }, {}, LONG_SECRET);

    expect(redact(value)).toBe(isHidden ? `[redacted ${name}]` : value);
  });

  it.each([
    ['one on each line', ['{"method":"a"}\r\n\n{"id"', ':1}'], [{ method: 'a' }, { id: 1 }]],
    ['indented', ['{\n"result":\n{"id":2}\n,', '"id":1}\n'], [{ result: { id: 2 }, id: 1 }]],
  ])('is read from a body of JSON whose messages are %s', async (_, parts, messages) => {
    const body = Readable.from(parts.map((part) => Buffer.from(part)));
    const taken: unknown[] = [];

    await readJsonMessages({ status: 200, headers: {}, body }, (text) => taken.push(JSON.parse(text)));

    expect(taken).toEqual(messages);
  });

  it('loses only long secrets, and only in text', () => {
    const env = { DB_PASSWORD: 'postgres', AWS_PROFILE: 'staging-eu-west-1', API_KEY: 'AAAAAAAAAAAAAAAA' };
    const redact = createRedactor({ command: 'x', args: [], env }, {}, LONG_SECRET);
    const kept = [{ text: 'postgres:16 staging-eu-west-1' }, { mimeType: 'image/png', data: 'A'.repeat(40) }];

    expect(redact(kept)).toBe(kept);
    expect(redact([...kept, { data: `key ${env.API_KEY}` }])).toEqual([...kept, { data: 'key [redacted API_KEY]' }]);
  });
});
