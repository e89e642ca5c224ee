import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createLineSplitter, streamLines } from '../../src/files/line-splitter.ts';

describe('the line splitter', () => {
  it('numbers the lines, accepts LF and CR LF, and returns the last line without its ending', () => {
    expect(split(['a\r\n', '\nb', 'c'])).toEqual([
      [1, 'a', false],
      [2, '', false],
      [3, 'bc', false],
    ]);
  });

  it('reports a line once it is too long, and truncates it', () => {
    const splitter = createLineSplitter(10, 4);

    const first = [...splitter.push(Buffer.from('01234567890'))];
    const later = [...splitter.push(Buffer.from('and so on\nshort\n'))];

    expect(first.map(show)).toEqual([[1, '0123', true]]);
    expect(later.map(show)).toEqual([[2, 'short', false]]);
  });

  it('accepts a line of exactly the maximum length', () => {
    expect(split(['0123456789\n01234567890\n'])).toEqual([
      [1, '0123456789', false],
      [2, '0123', true],
    ]);
  });

  it('finds the same lines for any split into chunks', () => {
    fc.assert(
      fc.property(fc.array(fc.string({ unit: fc.constantFrom('a', '\n', '\r'), maxLength: 30 })), (chunks) => {
        expect(split(chunks)).toEqual(split([chunks.join('')]));
      }),
    );
  });
});

function split(chunks: readonly string[]): unknown[] {
  const splitter = createLineSplitter(10, 4);
  const lines = chunks.flatMap((chunk) => [...splitter.push(Buffer.from(chunk))]);
  return [...lines, ...splitter.end()].map(show);
}

function show(line: { number: number; bytes: Buffer; tooLong: boolean }): unknown[] {
  return [line.number, line.bytes.toString(), line.tooLong];
}

it('decodes a character that two chunks share, and keeps a line separator inside its line', async () => {
  const bytes = Buffer.from('ä\u2028b\nlast');
  const lines = streamLines(Readable.from([bytes.subarray(0, 1), bytes.subarray(1)]));

  expect(await Readable.from(lines).toArray()).toEqual(['ä\u2028b', 'last']);
});
