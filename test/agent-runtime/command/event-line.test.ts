import { describe, expect, it } from 'vitest';
import { readEventLine } from '../../../src/agent-runtime/command/event-line.ts';

describe('a line from an agent', () => {
  it.each([
    { type: 'heartbeat' },
    { type: 'output', name: 'notes', path: 'out/notes.md', mediaType: 'text/markdown' },
    { type: 'output', name: 'count', content: 0 },
    { type: 'output', name: 'nothing', content: null },
    { type: 'plan', plan: { steps: [] } },
    {
      type: 'proposal',
      id: 'p',
      action: { kind: 'ledger_done', target: { item: 'a' }, payload: {} },
      title: 'Close a',
      declared: ['public_truth_claim'],
    },
    { type: 'error', errorType: 'NotFound', message: 'no such file' },
    { type: 'confidence', value: 1, about: 'the notes' },
    { type: 'done', summary: 'all good' },
  ])('is accepted as an event: %j', (event) => {
    expect(read(JSON.stringify(event))).toEqual({ kind: 'event', event });
  });

  it.each([
    ['', 'the output line is not JSON (write logs to standard error instead): '],
    ['working...', 'the output line is not JSON (write logs to standard error instead): '],
    ['{"type":"done"} {"type":"done"}', 'the output line is not JSON (write logs to standard error instead): '],
    ['{"type":"heartbeat","type":"done"}', 'duplicate field "type"'],
    ['{"type":"done"}\0', 'the output line is not JSON (write logs to standard error instead): '],
    [Buffer.from([0x22, 0xff, 0x22]), 'the output line is not valid UTF-8'],
    ['[]', 'the output line is not an event (see docs/reference/agent-protocol.md): must be an object, given []'],
    [
      '{"type":"exec"}',
      'type: the type of an event must be one of heartbeat, output, plan, proposal, error, confidence, finding, done, given "exec"',
    ],
    ['{"type":"done","extra":1}', 'extra: unknown field'],
    ['{"type":"confidence","value":1.5}', 'value: '],
    ['{"type":"output","name":"o"}', 'must have either a path or content, not both'],
    ['{"type":"output","name":"o","path":"a","content":1}', 'must have either a path or content, not both'],
    ['{"type":"output","name":"o","path":"/etc/passwd"}', 'path: the path must be relative to the workspace'],
    ['{"type":"output","name":"o","path":"a/../../b"}', 'path: the path must not contain ".."'],
    [
      '{"type":"output","name":"o","path":"a\\u0000"}',
      'path: the path must be relative to the workspace, without null characters',
    ],
    ['{"type":"output","name":"../o","content":1}', 'name: a name must be 1 to 64 letters'],
    ['{"type":"proposal","id":"p","action":{"kind":"k","target":{}}}', 'action.payload: '],
    [
      '{"type":"proposal","id":"p","action":{"kind":"k","target":{},"payload":{}},"declared":["harmless"]}',
      'declared[0]: ',
    ],
    ['{"type":"plan","plan":[]}', 'plan: '],
  ])('is refused: %j', (text, reason) => {
    expect(read(text)).toEqual({ kind: 'refused', reason: expect.stringContaining(reason) });
  });

  it('is refused if it is too long, with advice', () => {
    const line = readEventLine({ number: 1, bytes: Buffer.from('x'), tooLong: true });

    expect(line).toEqual({
      kind: 'refused',
      reason: 'the output line is longer than 1048576 bytes; write large data to a file and send the path of the file',
    });
  });
});

function read(text: string | Buffer): ReturnType<typeof readEventLine> {
  return readEventLine({ number: 1, bytes: Buffer.from(text as string), tooLong: false });
}
