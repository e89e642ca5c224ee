import { stripVTControlCharacters } from 'node:util';
import * as fc from 'fast-check';
import stringWidth from 'string-width';
import { describe, expect, it } from 'vitest';
import { CommandError, formatErrorForOutput } from '../../src/cli/errors.ts';
import { formatFields, formatTable, type Cell } from '../../src/cli/output.ts';
import { measureText } from '../../src/cli/text-width.ts';
import { shortenLine } from '../../src/cli/wrap-text.ts';
import { quoteLines } from '../../src/policy/review/values-text.ts';

const DIGEST = `sha256:${'0123456789abcdef'.repeat(4)}`;
const RESUME = 'mandate resume --tool social_post --agent comms-writer';

function table(head: readonly string[], rows: readonly (readonly Cell[])[], width: number): string[] {
  return stripVTControlCharacters(formatTable(head, rows, '', width)).split('\n');
}

it.for([
  ['refund', 6],
  ['返金する', 8],
  ['\u001B[2mdim\u001B[22m', 3],
  ['e\u0301', 1],
  ['ที่', 1],
  ['🫠 👩🏽‍💻 🇩🇪 ❤️', 11],
  ['1️⃣ ©️', 5],
] as const)('counts the columns of %s', ([text, columns]) => {
  expect(measureText(text)).toBe(columns);
});

it('agrees with string-width about the characters that it counts itself', () => {
  const characters = Array.from({ length: 0x2800 }, (_, code) => String.fromCodePoint(code)).filter(
    (each) => each !== '\t',
  );

  expect(characters.filter((each) => measureText(each) !== stringWidth(each))).toEqual([]);
});

it('measures a very long line in linear time', () => {
  const before = process.cpuUsage();

  expect(measureText('返'.repeat(200_000))).toBe(400_000);
  expect(process.cpuUsage(before).user).toBeLessThan(3_000_000);
});

describe('a table', () => {
  const time = { text: 'Jan 12, 2021, 10:00:00 AM', short: 'Jan 12, 2021' };

  it('gives a pipe whole cells on one line, and keeps empty columns', () => {
    const rows = [
      ['返金', '', time, `${'word '.repeat(40)}end`],
      ['a\nb', '', '', ''],
    ];

    expect(table(['name', 'phase', 'time', 'note'], rows, Infinity)).toEqual([
      'name   phase  time                       note',
      `返金          Jan 12, 2021, 10:00:00 AM  ${'word '.repeat(40)}end`,
      'a ↵ b',
    ]);
  });

  it('uses short forms only if the rows do not fit', () => {
    const rows = [['x'.repeat(60), time]];

    expect(table(['id', 'time'], rows, 87)[1]).toContain(time.text);
    expect(table(['id', 'time'], rows, 86)[1]).toBe(`${'x'.repeat(60)}  ${time.short}`);
  });

  it('wraps a text in its column, and keeps a number with its name and unit', () => {
    const rows = [['r1', 'Refund the broken lamp, amount: 1 250 EUR to the card', '2 h']];

    expect(table(['id', 'title', 'age'], rows, 48)).toEqual([
      'id  title                                    age',
      'r1  Refund the broken lamp,                  2 h',
      '    amount: 1 250 EUR to the card',
    ]);
  });

  it('puts a column without room below its rows', () => {
    expect(table(['name', 'bytes', 'digest'], [['client.tgz', '7', DIGEST]], 81)).toEqual([
      'name        bytes',
      'client.tgz  7',
      `  digest  ${DIGEST}`,
    ]);
  });

  it('keeps a column if only one of its cells has no room', () => {
    const link = `https://example.org/${'a'.repeat(45)}`;
    const rows = ['ok', 'ok', link, 'ok'].map((note, index) => [`stage-of-the-run-${index}`, note]);

    expect(table(['stage', 'note'], rows, 80).slice(2, 5)).toEqual([
      'stage-of-the-run-1  ok',
      'stage-of-the-run-2',
      `  note  ${link}`,
    ]);
  });

  it('fits each terminal from 80 columns on, and shows each id, number and command whole', () => {
    const whole = ['Q-zCyviofqJKaZ_DDCSiutsH', 'amount: 1250.50', '45 min', `${RESUME};`, DIGEST];
    const piece = fc.constantFrom(...whole, 'the', 'refund', '注文を返金する'.repeat(8), '🫠');
    const cell = fc.array(piece, { maxLength: 6 }).map((pieces) => pieces.join(' '));
    const rows = fc.integer({ min: 1, max: 8 }).chain((length) => {
      return fc.array(fc.array(cell, { minLength: length, maxLength: length }), { minLength: 1, maxLength: 5 });
    });

    fc.assert(
      fc.property(rows, fc.integer({ min: 80, max: 200 }), (cells, width) => {
        const lines = table(cells[0]?.map((_, index) => `column ${index}`) ?? [], cells, width);
        const count = (texts: readonly string[]): number[] =>
          [...whole, '返', '🫠'].map((each) => texts.join('\n').split(each).length);

        expect(lines.filter((line) => measureText(line) > width)).toEqual([]);
        expect(count(lines)).toEqual(count(cells.flat()));
      }),
    );
  });

  it('is part of the message of an error for programs', () => {
    const error = new CommandError('AmbiguousId', 'Two ids:', {
      rows: [
        ['deploy', 'run'],
        ['deploy-eu', 'request'],
      ],
    });

    expect(JSON.parse(formatErrorForOutput(error, true).text).error.message).toBe(
      'Two ids:\ndeploy     run\ndeploy-eu  request',
    );
  });
});

describe('fields', () => {
  const fields = (name: string, value: string, width = 40): string[] =>
    formatFields([[name, value]], width).split('\n');

  it('wrap beside their name, but not for a pipe', () => {
    const text = 'in two hours; then the request is rejected';

    expect(fields('deadline', text)).toEqual(['deadline  in two hours; then the request', '          is rejected']);
    expect(fields('deadline', text, Infinity)).toEqual([`deadline  ${text}`]);
  });

  it('stand below their name if a digest or a command needs the room', () => {
    expect(fields('first digest', DIGEST, 80)).toEqual(['first digest', `  ${DIGEST}`]);
    expect(fields('paused', `by ana: ${RESUME}`, 60)).toEqual(['paused', '  by ana:', `  ${RESUME}`]);
  });

  it('leave a link that is wider than the terminal on one line', () => {
    const link = `https://example.org/${'a'.repeat(80)}`;

    expect(fields('link', link)).toEqual([`link  ${link}`]);
  });

  it('let no wrapped text of an agent pass for another line or value', () => {
    const command = 'echo the tests have passed and so on rm -rf src';

    expect(fields('command', command)).toEqual([`command  ${command}`]);
    expect(fields('payload', quoteLines(`${command}\nls`))).toEqual([
      'payload  | echo the tests have passed',
      '         ┆ and so on rm -rf src',
      '         | ls',
    ]);
    expect(fields('payload', 'note: "as we have agreed now amount: 5"\namount: 900')).toEqual([
      'payload  note: "as we have agreed now',
      '           amount: 5"',
      '         amount: 900',
    ]);
  });
});

it('shortens a line of a live picture between words, and ends its colour', () => {
  expect(shortenLine('\u001B[33mwaits for ana: refund amount: 250\u001B[39m', 32)).toBe(
    '\u001B[33mwaits for ana: refund …\u001B[39m',
  );
});
