import { DAY_MS, findZoneOffset, MINUTE_MS } from '../../values/wall-time.ts';

/** A change between standard and summer time. Offsets are relative to UTC, in milliseconds. */
export interface ClockChange {
  readonly at: number;
  readonly before: number;
  readonly after: number;
}

/** Returns the clock changes of a time zone within a number of years. */
export function listClockChanges(zone: string, from: Date, years: number): ClockChange[] {
  const changes: ClockChange[] = [];
  const start = Math.floor(from.getTime() / DAY_MS) * DAY_MS;
  let before = findZoneOffset(start, zone);
  for (let day = start + DAY_MS; day <= start + years * 366 * DAY_MS; day += DAY_MS) {
    const after = findZoneOffset(day, zone);
    if (after === before) continue;
    let [early, at] = [day - DAY_MS, day];
    while (at - early > MINUTE_MS) {
      const middle = Math.floor((early + at) / 2 / MINUTE_MS) * MINUTE_MS;
      if (findZoneOffset(middle, zone) === before) early = middle;
      else at = middle;
    }
    changes.push({ at, before, after });
    before = after;
  }
  return changes;
}
