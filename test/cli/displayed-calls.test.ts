import { expect, it } from 'vitest';
import { withCallNames } from '../../src/cli/displayed-calls.ts';
import { MandateError } from '../../src/client/error.ts';
import type { InboxRow } from '../../src/contract/approval/inbox-row.ts';

it('keeps the stored titles if the server is too old to name calls', async () => {
  const older = { displayCalls: () => Promise.reject(new MandateError('InvalidInput', 'Unknown operation')) };
  const rows = [{ requestId: 'r1', kind: 'tool_call', title: 'refund(amount: 1)' } as InboxRow];

  expect(await withCallNames(older, rows)).toEqual(rows);
});
