import { expect, it } from 'vitest';
import { describeWatchedRun } from '../../../src/integrations/calls/watched-key.ts';
import { labelWarning, showWarning } from '../../../src/display/request/show-warning.ts';
import { warnOfChanges } from '../../../src/policy/call/changed-facts.ts';
import { warnOfError } from '../../../src/server/mcp/match-call.ts';

const time = '2021-01-12T13:30:00.000Z';

it.each([
  describeWatchedRun({ outcome: 'happened', time }),
  describeWatchedRun({ outcome: 'unknown', time }),
  warnOfChanges(Array.from({ length: 7 }, (_, index) => ({ path: `order.item${index}` }))),
  warnOfError('erred', 'timed out'),
  warnOfError('failed', 'no such file'),
])('shows $code from its values, whatever its sentence says', (warning) => {
  expect(showWarning({ ...warning, text: 'Reworded.' }, 'Asia/Tokyo')).toEqual(showWarning(warning, 'Asia/Tokyo'));
  expect(labelWarning({ warningCode: warning.code })).not.toBe('Warning');
});

it('shows the stored sentence of a warning that had no code', () => {
  const text = `An equal call was already executed at ${time}.`;

  expect(showWarning({ code: 'legacy', text }, 'Asia/Tokyo')).toEqual({ text });
});

it("leaves other people's text as it is", () => {
  const text = `An equal call was already executed at ${time}`;

  expect(showWarning(warnOfError('erred', text), 'UTC').text).toContain(text);
  expect(labelWarning({ warningCode: 'other' })).toBe('Warning');
});
