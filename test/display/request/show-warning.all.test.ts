import { expect, it } from 'vitest';
import { describeWatchedRun } from '../../../src/integrations/calls/watched-key.ts';
import { labelWarning, showWarning } from '../../../src/display/request/show-warning.ts';
import { warnOfChanges } from '../../../src/policy/call/changed-facts.ts';
import { readLegacyWarnings } from '../../../src/policy/legacy-sentences.ts';
import { warnOfError } from '../../../src/server/mcp/match-call.ts';

const time = '2021-01-12T13:30:00.000Z';

it.each([
  describeWatchedRun({ outcome: 'happened', time }),
  describeWatchedRun({ outcome: 'unknown', time }),
  warnOfChanges(Array.from({ length: 7 }, (_, index) => ({ path: `order.item${index}` }))),
  warnOfError('erred', 'timed out'),
  warnOfError('failed', 'no such file'),
])('shows $code from its values, like an older row from its sentence', (warning) => {
  const { code, text } = warning;

  expect(showWarning({ ...warning, text: 'Reworded.' }, 'Asia/Tokyo')).toEqual(
    showWarning({ code: 'legacy', text }, 'Asia/Tokyo'),
  );
  expect(labelWarning({ warning: 'Reworded.', warningCode: code })).toBe(labelWarning({ warning: text }));
});

it("leaves other people's text as it is", () => {
  const text = `An equal call was already executed at ${time}`;

  expect(showWarning(warnOfError('erred', text), 'UTC').text).toContain(text);
  expect(labelWarning({ warning: text, warningCode: 'other' })).toBe('Warning');
});

it('finds the approved duplicates that an older request has warned of', () => {
  const repeatConcern =
    'This may be a reworded repeat. A call with n: 1 is running (action a1). A call with n: 1 waits for approval (action b2).';

  expect(readLegacyWarnings(repeatConcern, { repeatConcern })).toMatchObject([
    { ids: ['a1', 'b2'], approvedIds: ['a1'] },
  ]);
});
