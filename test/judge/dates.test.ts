import { expect, it } from 'vitest';
import type { Json } from '../../src/contract/json.ts';
import { evaluateCondition } from '../../src/judge/conditions.ts';
import { judgeTool } from '../../src/judge/tool-rules.ts';
import { loadRulesText } from '../../src/rules/file.ts';
import { withVersion } from '../support/with-version.ts';

const NOW = Date.parse('2028-01-15T12:00:00Z');
const load = (when: string) =>
  loadRulesText('rules.yaml', withVersion(JSON.stringify({ allow: [{ tool: 'refund', when }] })));

it.each<[string, Json, string]>([
  ['timestamp(input.at)', '2027-12-20', '2027-12-20T00:00:00Z'],
  ['timestamp(input.at)', '2027-12-20T10:00+01:00', '2027-12-20T09:00:00Z'],
  ['timestamp(input.at)', '2027-12-20 10:00:00.123456+0100', '2027-12-20T09:00:00.123Z'],
  ['timestamp(input.at)', 'Mon, 20 Dec 2027 10:00:00 GMT', '2027-12-20T10:00:00Z'],
  ['timestamp(input.at)', '20 Dec 2027 10:00:00 -0500', '2027-12-20T15:00:00Z'],
  ['timestamp(input.at)', 'Mon Dec 20 10:00:00 UTC 2027', '2027-12-20T10:00:00Z'],
  ['timestamp(input.at)', '2027-12-20 10:00:00.123+01', '2027-12-20T09:00:00.123Z'],
  ['timestamp(input.at)', 1_829_296_800, '2027-12-20T10:00:00Z'],
  ['timestamp(input.at)', 1_829_296_800_000, '2027-12-20T10:00:00Z'],
  ['timestamp(input.at)', '1829296800.5', '2027-12-20T10:00:00.500Z'],
  ['timestamp(input.at)', 0, '1970-01-01T00:00:00Z'],
  ['timestamp(int(input.at))', 60, '1970-01-01T00:01:00Z'],
  ['timestamp(input.at)', '2027-12-20T10:00:00[Europe/Berlin]', '2027-12-20T09:00:00Z'],
  ['timestamp(input.at)', '2027-07-20 10:00 America/New_York', '2027-07-20T14:00:00Z'],
  ["timestamp(input.at, 'Europe/Berlin')", '2027-07-20', '2027-07-19T22:00:00Z'],
  ["timestamp(input.at, 'Asia/Kathmandu')", '2027-07-20T10:00:00.000000', '2027-07-20T04:15:00Z'],
  ["timestamp(input.at, 'Europe/Berlin')", '2027-07-20T10:00:00Z', '2027-07-20T10:00:00Z'],
  ["timestamp(input.at, 'Europe/Berlin')", '2027-07-20 10:00:00 CEST', '2027-07-20T08:00:00Z'],
  // The clocks skip the first time, show the second twice, and have changed before the third.
  ["timestamp(input.at, 'Europe/Berlin')", '2027-03-28T02:30', '2027-03-28T01:30:00Z'],
  ["timestamp(input.at, 'Europe/Berlin')", '2027-10-31T02:30', '2027-10-31T00:30:00Z'],
  ["timestamp(input.at, 'Europe/Berlin')", '2027-10-31T03:30', '2027-10-31T02:30:00Z'],
])('reads %s for %j', (expression, at, expected) => {
  expect(evaluateCondition(expression, { at })).toEqual({ ok: true, value: new Date(expected).toISOString() });
});

it.each<[Json, string]>([
  ['2027-12-20T10:00:00', 'the time needs its zone'],
  ['2027-12-20 10:00:00 CET', 'the time needs its zone'],
  ['2027-12-20T10:00:00.123', 'the time needs its zone'],
  ['2027-12-20 10:00:00.123456', 'the time needs its zone'],
  ['Mon, 20 Dec 2027 10:00:00', 'needs a date'],
  ['12/20/2027, 10:00:00 AM', 'needs a date'],
  ['Monday, 20 December 2027', 'needs a date'],
  ['20 Dec 2027 (10:00 GMT)', 'needs a date'],
  ['2027-02-30', 'needs a date'],
  ['12/11/2027', 'needs a date'],
  ['not yet delivered, try 2', 'needs a date'],
  ['2027-12-20 10:00 Europe/Bern', 'is unknown'],
  [20_271_220, 'needs a Unix time'],
  [[1], 'needs a date'],
])('cannot read the time %j', (at, cause) => {
  expect(evaluateCondition('timestamp(input.at) < now', { at })).toEqual({
    ok: false,
    message: expect.stringContaining(cause),
  });
});

it.each([
  "now - timestamp(input.at) <= duration('30d')",
  "timestamp(input.at) + duration('30 days') >= now",
  "timestamp(input.at, 'UTC') >= now - duration('720h')",
  "timestamp(input.at) - now >= duration('-720h')",
  "now - timestamp(input.at) <= duration(input.days + 'd')",
])('allows only within 30 days by %s', (when) => {
  const { rules, faults } = load(when);
  const judge = (at: Json): string =>
    judgeTool({ tool: 'refund', input: { at, days: '30' } }, { rules: { ...rules, now: NOW } }).verdict;

  expect(faults).toBeUndefined();
  expect(['2027-12-20', 1_829_296_800, '2027-12-15', 'soon'].map(judge)).toEqual([
    'allow',
    'allow',
    'unmatched',
    'unmatched',
  ]);
});

it('reads no time in another zone than the one that the condition names', () => {
  for (const at of ['December 20, 2027 10:00', '2027-12-20 10:00:00 CET'])
    expect(evaluateCondition("timestamp(input.at, 'Asia/Tokyo')", { at }).ok).toBe(false);
});

it('compares a duration only with another one', () => {
  expect(evaluateCondition("duration('1d') == duration('24h')", {})).toEqual({ ok: true, value: true });
  expect(evaluateCondition("duration('1d') == duration('25h')", {})).toEqual({ ok: true, value: false });
  expect(evaluateCondition("duration('1d') > input.days", { days: 30 })).toMatchObject({ ok: false });
});

it.each([
  ["now - timestamp(input.at) < duration('1 month')", `"1 month" isn't a valid duration`],
  ["now < timestamp('2030-12-24T18:00')", `"2030-12-24T18:00" isn't a valid time`],
  ["now < timestamp(input.at, 'Berlin')", 'the time zone "Berlin" is unknown'],
  ["now < timestamp('2030-12-24 18:00 Europe/Bern')", 'the time zone "Europe/Bern" is unknown'],
])('refuses the file with %s', (when, cause) => {
  expect(load(when).faults).toContain(cause);
});
