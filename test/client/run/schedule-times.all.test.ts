import { expect, it } from 'vitest';
import { parseScheduleTimes } from '../../../src/client/run/schedule-times.ts';

const NOW = new Date('2026-12-24T12:00:00Z');

it.each([
  [
    '0 0 2 * * *',
    'cron: a crontab line must have 5 fields (minute, hour, day of month, month, day of week), given "0 0 2 * * *"; write "0 2 * * *" without the seconds',
  ],
  ['0 2 * *', /^cron: a crontab line must have 5 fields/],
  ['', /^cron: a crontab line must have 5 fields .*given ""$/],
  ['0 2 31 2 *', 'cron: the crontab line "0 2 31 2 *" never matches; correct the day or the month'],
  ['0 2 31 4,6,9,11 *', /never matches/],
  ['0 2 L * *', /^cron: the day of month in a crontab line must be numbers, .* given "L"$/],
  ['61 2 * * *', /^cron: .*minute: 61$/],
  ['CRON_TZ=Europe/Berlin 0 9 * * *', 'must not set the time zone; write "0 9 * * *" and --time-zone Europe/Berlin'],
  ['0 9 ? * MON', /^cron: the day of month in a crontab line must be numbers, .* given "\?"$/],
  ['0 9 * * MON#1', /^cron: the day of week in a crontab line must be numbers, .* given "MON#1"$/],
  ['0 22-2 * * *', /^cron: .*22-2/],
  ['@reboot', /^cron: /],
])('refuses %j', (cron, message) => {
  expect(() => parseScheduleTimes(cron, 'UTC', NOW)).toThrow(message);
});

it.each([
  ['Berlin', /did you mean Europe\/Berlin\?$/],
  ['america/new york', /did you mean America\/New_York\?$/],
  ['PST', /^timeZone: .*given "PST"; an abbreviation can mean several places$/],
  ['IST', /can mean several places$/],
  ['CEST', /^timeZone: the time zone must be a name such as Europe\/Berlin, given "CEST"/],
  ['GMT+1', /given "GMT\+1"/],
  ['+02:00', /^timeZone: the time zone must be a name such as Europe\/Berlin, given "\+02:00"/],
])('refuses the time zone %j', (timeZone, message) => {
  expect(() => parseScheduleTimes('0 2 * * *', timeZone, NOW)).toThrow(message);
});

it('accepts names, nicknames, 7 for Sunday, and any case', () => {
  const daysOf = (cron: string): unknown => parseScheduleTimes(cron, 'UTC', NOW).calendars?.[0]?.dayOfWeek;

  expect(daysOf('0 9 * * fri-7')).toEqual(['SUNDAY', 'FRIDAY', 'SATURDAY']);
  expect(daysOf('@Weekly')).toEqual(['SUNDAY']);
  expect(parseScheduleTimes('0 2 * * *', 'europe/berlin', NOW).timezone).toBe('Europe/Berlin');
});

it.each(['CET', 'EST', 'GMT', 'Europe/Kiev', 'Asia/Calcutta', 'PST8PDT'])('accepts the time zone %s', (timeZone) => {
  expect(parseScheduleTimes('0 2 * * *', timeZone, NOW).timezone).toBe(timeZone);
});

it('requires both days to match if one of the fields starts with a star, as in crontab(5)', () => {
  const { calendars } = parseScheduleTimes('0 9 */10 * MON', 'UTC', NOW);

  expect(calendars).toMatchObject([{ dayOfMonth: [1, 11, 21, 31], dayOfWeek: ['MONDAY'] }]);
});
