import { expect, it } from 'vitest';
import { withCallNames } from '../../src/cli/displayed-calls.ts';
import { MandateError } from '../../src/client/error.ts';
import type { InboxRow } from '../../src/contract/approval/inbox-row.ts';

it('keeps the stored titles if no worker names the calls', async () => {
  const reader = { displayCalls: () => Promise.reject(new MandateError('NoWorker', 'No worker answered')) };
  const rows = [{ requestId: 'r1', kind: 'tool_call', title: 'refund(amount: 1)' } as InboxRow];

  expect(await withCallNames(reader, rows)).toEqual(rows);
});
