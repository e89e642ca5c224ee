import { describe, expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { describeChanges } from '../../../src/policy/read-diff/describe-changes.ts';
import { parseResult, toShownReads } from '../../../src/policy/review/read-results.ts';
import { formatInFull } from '../../../src/display/plan/reads-text.ts';
import { listRechecks } from '../../../src/display/plan/rechecks.ts';
import { aKeptRead } from '../../support/plan-reads.ts';

const show = (text: string, input: JsonObject = {}) => toShownReads([aKeptRead('crm/find', input, text)])[0]!;

describe('reads as people see them', () => {
  it('merges reads only if their tool, arguments and answer are the same', () => {
    const read = aKeptRead('crm/find', { id: 1 }, 'Ada');
    const { input: _input, ...withoutInput } = read;
    const others = [
      { ...read, tool: 'crm/get' },
      { ...read, input: { id: 2 } },
      aKeptRead('crm/find', { id: 1 }, 'Bo'),
    ];
    const shown = toShownReads([read, ...others, read, withoutInput, withoutInput]);

    expect(shown.map(({ count }) => count)).toEqual([2, 1, 1, 1, 1, 1]);
    expect(JSON.stringify(shown)).not.toContain(read.digest);
  });

  it('redacts arguments, and values under secret names in JSON', () => {
    expect(show('[{"id":9007199254740993,"password":["open sesame"]}]', { password: 'abc' })).toMatchObject({
      input: { password: '[removed]' },
      text: '[{"id":9007199254740993,"password":"[removed]"}]',
    });
  });

  it('leaves a result without secrets as it was written', () => {
    const text = '{ "id": 9007199254740993, "price": 1.10 }';
    expect(show(text).text).toBe(text);
    expect(parseResult(text)).toEqual({ id: '9007199254740993', price: '1.10' });
  });

  it.each(['{"a":1,"a":2}', '[007]', '{"a":', `${'['.repeat(5_000)}${']'.repeat(5_000)}`])(
    'treats a result as text if parsing would lose or invent something (%#)',
    (text) => {
      expect(parseResult(text)).toBeUndefined();
      expect(show(text).text).toBe(text);
    },
  );

  it('keeps line breaks, but no character that controls a terminal or reorders text', () => {
    expect(formatInFull(show('a\r\n\u001B[2Jb\u202E\rc', { q: '\u202E' }))).toBe(
      'crm/find (q: "\\u202e")\n  a\n  \\u001b[2Jb\\u202e\\u000dc',
    );
  });
});

describe("a plan's rechecks", () => {
  const started = { event: 'recheck_started', reads: 3 };
  const ended = (outcome: string) => ({ event: 'plan_rechecked', outcome, reads: 3, changed: 1 });
  const stopped = (cause: string) => ({ event: 'plan_stopped', cause });
  const list = (bodies: JsonObject[]) =>
    listRechecks(
      bodies.map((body) => ({ body: { planId: 'plan', message: 'A message.', ...body } })),
      'plan',
    );

  it.each<[JsonObject[], string[]]>([
    [[started, started], ['started']],
    [[started, ended('same'), stopped('failed')], ['same']],
    [[started, ended('changed'), stopped('ended')], ['changed']],
    [[started, ended('changed'), stopped('withdrawn')], ['withdrawn']],
    [
      [started, ended('changed'), ended('kept'), started, ended('same')],
      ['kept', 'same'],
    ],
    [[{ ...ended('same'), planId: 'another' }], []],
  ])('has one outcome for each (%#)', (bodies, outcomes) => {
    expect(list(bodies).map(({ outcome }) => outcome)).toEqual(outcomes);
  });
});

it.each([
  ['JSON in a string', (value: string) => JSON.stringify({ body: JSON.stringify({ credentials: { value } }) })],
  ['JSON with a note', (value: string) => `${JSON.stringify({ credentials: { value } })}\nThere are no more pages.`],
  ['JSON Lines', (value: string) => `{"id":1}\n${JSON.stringify({ credentials: { value } })}`],
  ['CSV', (value: string) => `id,name,password\n1,ana,${value}\n2,ben,x`],
  ['a row that was cut off', (value: string) => `id,password,name\n1,x,ana\n2,y,ben\n3,${value}`],
  ['a Markdown table', (value: string) => `| id | password |\n|---|---|\n| 1 | ${value} |\n| 2 | x |`],
])('hides a value under the name of a secret in %s, and in its difference', async (_, write) => {
  const [before, now] = [
    aKeptRead('crm/find', {}, write('hunter-old')),
    aKeptRead('crm/find', {}, write('hunter-new')),
  ];
  const changes = await describeChanges([[before, now]], async () => undefined);

  expect(JSON.stringify([toShownReads([before]), changes])).not.toContain('hunter');
  expect(show(write('hunter')).text).toContain('[removed]');
});
