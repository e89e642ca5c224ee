import { stripVTControlCharacters } from 'node:util';
import { expect, it } from 'vitest';
import { formatInbox } from '../../../src/cli/approval/inbox-table.ts';
import { toInboxRow } from '../../../src/contract/approval/inbox-row.ts';
import { anInboxItem } from '../../support/inbox-items.ts';

const row = (requestId: string, title: string) => ({
  ...toInboxRow(anInboxItem({ requestId, title })),
  repository: 'shop',
  createdAt: new Date(Date.now() - 90 * 60_000).toISOString(),
});

it('fits each request on a line of the terminal, with an id that commands accept', () => {
  const rows = [row('Q-zCyviofqJKaZ_DDCSiutsH', `refund \u001B[2J${'x'.repeat(200)}`), row('deploy-eu', 'Deploy')];

  const lines = stripVTControlCharacters(formatInbox(rows, 80)).split('\n');

  expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(80);
  expect(lines.slice(1)).toEqual([
    expect.stringMatching(/^Q-zCyvio +refund \\\S+\[2Jx+… +shop +2 more +1 h/),
    expect.stringMatching(/^deploy-eu +Deploy +shop +2 more +1 h/),
  ]);
});
