import { describe, expect, it } from 'vitest';
import { parseWrittenConfig } from '../../../../src/config/file.ts';
import type { McpKind } from '../../../../src/contract/dispatch/mcp-server.ts';
import { readFetchAnswer } from '../../../../src/integrations/mcp/fetch.ts';
import { createPacket, parsePacket, type Packet } from '../../../../src/integrations/mcp/message.ts';
import { readOutcome } from '../../../../src/integrations/mcp/outcome.ts';
import { findToolError } from '../../../../src/integrations/mcp/meaning.ts';
import { readResultText, readToolOutcome } from '../../../../src/integrations/mcp/runs/answer.ts';
import { toReadAnswer } from '../../../../src/integrations/mcp/runs/read-answer.ts';

const says = (text: string, more = {}) => createPacket({ result: { content: [{ type: 'text', text }], ...more } });
const errs = (text: string) => says(text, { isError: true });
const rejects = (code: number, message: string) => createPacket({ error: { code, message } });

function read(answer: Packet, server = {}, action = {}, input = {}) {
  const db = { command: ['db'], actions: [{ tool: 'write', ...action }], errors: ['^Database error: '], ...server };
  try {
    return readToolOutcome(parseWrittenConfig({ mcp: { db } }, '/').kinds[0] as McpKind, answer, input);
  } catch (error) {
    return { unknown: (error as Error).message };
  }
}

const FAILED = { returnedError: 'failed' };

describe("an MCP tool's answer", () => {
  it.each([
    [says('Moved a to b'), { text: 'Moved a to b' }],
    [says('{"id":12345678901234567890,"state":"open"}'), { id: '12345678901234567890', state: 'open' }],
    [says('[1]'), { items: [1] }],
    [says('Skipped 2 rows', { structuredContent: { id: 7 } }), { id: 7, text: 'Skipped 2 rows' }],
    [says('Sent', { structuredContent: { text: 'Hi' } }), { text: 'Hi', resultText: 'Sent' }],
    [says('Sent', { structuredContent: { result: 'Sent' } }), { result: 'Sent' }],
    [parsePacket('{"result":{"structuredContent":{"id":12345678901234567890}}}')!, { id: '12345678901234567890' }],
  ])('becomes the receipt: %#', (answer, happened) => {
    expect(read(answer)).toEqual({ happened });
  });

  it.each([rejects(-32_602, 'path: required'), errs('Unknown tool: write')])(
    'fails if the server refuses the call: %#',
    (answer) => {
      expect(read(answer)).toHaveProperty('failed');
    },
  );

  describe.each([
    errs('UNIQUE constraint failed'),
    rejects(-32_603, 'UNIQUE constraint failed'),
    says('Database error: UNIQUE constraint failed'),
    says('{"error":"UNIQUE constraint failed"}'),
    says('{"error":"UNIQUE constraint failed"}', {
      structuredContent: { result: '{"error":"UNIQUE constraint failed"}' },
    }),
  ])('with an ordinary error: %#', (answer) => {
    it('is unknown, and mentions the setting', () => {
      expect(read(answer)).toEqual({
        unknown: expect.stringMatching(
          /^The tool reported an error that doesn't say whether the call took effect: .*constraint failed/,
        ),
      });
    });

    it('fails if the operator says that nothing happened', () => {
      const outcomes = [
        read(answer, FAILED),
        read(answer, {}, FAILED),
        read(answer, { nothingHappened: ['constraint'] }),
      ];

      for (const outcome of outcomes) expect(outcome).toEqual({ failed: expect.stringContaining('constraint failed') });
    });

    it("follows the tool's setting rather than the server's", () => {
      expect(read(answer, FAILED, { returnedError: 'unknown' })).toHaveProperty('unknown');
    });
  });

  describe.each([
    says('Error: violates foreign key'),
    says('Email delivery [failed: ana@foreign.example (smtp-recipient-rejected); sent-copy: skipped]'),
    says('Error: unknown tool in the foreign workshop'),
    says('{"status":404,"object":"error","code":"foreign_page"}'),
    says('The foreign bank has answered', { structuredContent: { success: false, bank: 'foreign' } }),
  ])('that only looks like an error: %#', (answer) => {
    const UNSET = { errors: undefined };

    it('is unknown, even if real errors have no effect', () => {
      for (const server of [UNSET, {}, { ...UNSET, ...FAILED }])
        expect(read(answer, server)).toEqual({ unknown: expect.stringMatching(/looks like an error.*foreign/) });
    });

    it('fails if a pattern matches it too', () => {
      expect(read(answer, { ...UNSET, nothingHappened: ['foreign'] })).toHaveProperty('failed');
      expect(read(answer, { ...FAILED, errors: ['foreign'] })).toHaveProperty('failed');
    });

    it('is a receipt with an empty list of errors', () => {
      expect(read(answer, { errors: [] })).toHaveProperty('happened');
    });
  });

  it('is a receipt if it repeats a word of failure from the arguments', () => {
    const answer = says('Created the issue "Login failed"');

    expect(read(answer, { errors: undefined }, {}, { title: 'Login failed' })).toHaveProperty('happened');
  });

  it('reports no timeout for a column of that name, even if the structured content repeats it', () => {
    const text = 'Error: column "timeout" does not exist';
    const answer = says(text, { structuredContent: { result: [{ type: 'text', text }] } });

    expect(read(answer, { nothingHappened: ['does not exist'] })).toHaveProperty('failed');
  });

  it.each([
    says('Error: the bank timed out'),
    says('Error: no receipt', { structuredContent: { cause: 'ECONNRESET' } }),
    errs('The request to the bank timed out'),
    says('Database error: connection reset, ECONNRESET'),
    rejects(-32_602, 'timeout of 30000ms exceeded'),
    rejects(-32_602, 'Output validation error: id is missing'),
    { ...rejects(-32_603, 'Bad gateway'), status: 502 },
    createPacket({ error: { code: -32_603, message: 'Internal error', data: 'ETIMEDOUT' } }),
    says('', { isError: true, structuredContent: { error: 'request timed out' } }),
    createPacket({ result: { resultType: 'input_required' } }),
    parsePacket('{"id":1,"result":null}')!,
  ])('stays unknown whatever the settings say: %#', (answer) => {
    const outcome = read(answer, { ...FAILED, nothingHappened: ['.'] });

    expect(outcome).toEqual({ unknown: expect.not.stringContaining('returnedError') });
  });
});

describe("a read's result", () => {
  const USERS = says('Found 2 users', { structuredContent: { ids: [7, 8] } });

  it('has both the text and the structured content', () => {
    expect(readResultText(USERS)).toBe('Found 2 users\n{"ids":[7,8]}');
  });

  it.each([
    [['{ "b": 2, "a": 1 }'], { a: 1, b: 2 }],
    [['Found one', '{"id":7}'], { id: 7 }],
    [['Hello'], { content: 'Hello' }],
    [['Hello'], {}],
    [['[7, 8]'], { result: [7, 8] }],
    [['{"id":7}', '{"id":8}'], { result: [{ id: 7 }, { id: 8 }] }],
    [['Hello'], { result: [{ type: 'text', text: 'Hello', annotations: null }] }],
  ])('only has the text %j if that includes %j', (texts, structuredContent) => {
    const content = texts.map((text) => ({ type: 'text', text }));

    expect(readResultText(createPacket({ result: { content, structuredContent } }))).toBe(texts.join('\n'));
  });

  it('is only an error if a pattern matches its text', () => {
    const db = { command: ['db'], errors: ['users$'] };
    const server = parseWrittenConfig({ mcp: { db } }, '/').mcpServers[0]!;

    expect(findToolError(server, USERS)).toBe('Found 2 users');
    expect(findToolError(server, says('Error: the first line of a log'))).toBeUndefined();
  });
});

describe("an answer that can't be read", () => {
  const { server } = parseWrittenConfig({ mcp: { db: { command: ['db'], actions: ['write'] } } }, '/')
    .kinds[0] as McpKind;
  const nest = (levels: number): unknown => JSON.parse('['.repeat(levels) + ']'.repeat(levels));
  const deep = { error: 'declined', trace: nest(101) };
  const UNKNOWN = { unknown: expect.stringContaining("can't read") };

  it.each([
    { content: [], structuredContent: deep },
    { content: [{ type: 'text', text: 'See the details' }], structuredContent: deep },
    { content: 'Declined' },
    { content: [{ type: 'text', text: { error: 'declined' } }] },
    { toolResult: { error: 'declined' } },
  ])('makes an action unknown, and fails a read and a fetch: %#', (result) => {
    const answer = createPacket({ result });

    expect(read(answer, { errors: undefined })).toEqual(UNKNOWN);
    expect(toReadAnswer(server, answer)).toMatchObject({ outcome: 'failed' });
    expect(readFetchAnswer(answer, undefined)).toMatchObject({ failure: 'error' });
  });

  it('makes an action unknown if its text is such JSON, which a model can still read', () => {
    const text = JSON.stringify(deep);

    expect(read(says(text))).toEqual(UNKNOWN);
    expect(toReadAnswer(server, says(text))).toEqual({ outcome: 'read', text });
  });

  it('is no refusal, because its details may report a timeout', () => {
    const answer = createPacket({ error: { code: -32_602, message: 'Refused', data: ['ETIMEDOUT', nest(101)] } });

    expect(read(answer)).toEqual(UNKNOWN);
  });

  it('makes a relayed call unknown', () => {
    const answer = createPacket({ result: { content: [], structuredContent: deep } });

    expect(readOutcome(answer, { kind: 'write' }, false)).toMatchObject({ outcome: 'unknown' });
  });

  it.each<[object, string]>([
    [{}, '{}'],
    [{ content: [] }, '{}'],
    [{ content: [], structuredContent: [{ id: 7 }] }, '[{"id":7}]'],
    [{ structuredContent: { id: 7 }, _meta: { trace: nest(200) } }, '{"id":7}'],
    [{ content: [{ type: 'image', data: '' }] }, "[image that isn't text]"],
  ])("isn't one with the result %#", (result, text) => {
    const answer = createPacket({ result: { ...result } });

    expect(toReadAnswer(server, answer)).toEqual({ outcome: 'read', text });
    expect(read(answer)).toHaveProperty('happened');
  });
});

it.each([says('false'), says('', { structuredContent: { result: false } })])('leaves false unknown: %#', (answer) => {
  expect(read(answer, { errors: undefined })).toHaveProperty('unknown');
});
