import { expect, it } from 'vitest';
import { parseDurationToSeconds } from '../../src/values/duration.ts';
import { createSecondsSchema } from '../../src/contract/seconds-schema.ts';
import { summarizeIssues } from '../../src/contract/issues.ts';

it.each([
  ['90s', 90],
  ['30m', 1_800],
  ['90min', 5_400],
  ['12h', 43_200],
  ['7d', 604_800],
  ['2w', 1_209_600],
  ['1h30m', 5_400],
  ['1 h 30 min', 5_400],
  ['5 minutes', 300],
  ['1.5h', 5_400],
  ['0s', 0],
])('reads %s as %i seconds', (text, expected) => {
  expect(parseDurationToSeconds(text)).toBe(expected);
});

it.each(['', '90', '-5m', '5 parsecs', '30M', '1m1h', '1h1h', '0.5s', '1e3s', 'PT1H', '5m!'])('refuses %j', (text) => {
  expect(parseDurationToSeconds(text)).toBeUndefined();
});

it.each([
  [300, 300],
  ['5m', 300],
  ['300', 300],
])('a setting takes %j', (value, expected) => {
  expect(createSecondsSchema(1, 3_600).parse(value)).toBe(expected);
});

it.each(['5 parsecs', '2h', 0, 1.5, '1.5', null])(
  'a setting refuses %j with the value and the allowed forms',
  (value) => {
    const { error } = createSecondsSchema(1, 3_600).safeParse(value);

    expect(error && summarizeIssues(error, value)).toBe(
      `the time must be a number of seconds or a duration such as 90s, 30m, 12h or 7d, from 1s to 1h, given ${JSON.stringify(value)}`,
    );
  },
);
