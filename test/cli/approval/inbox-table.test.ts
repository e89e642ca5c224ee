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

it('gives a pipe one line for each request, with an id that commands accept', () => {
  const rows = [row('Q-zCyviofqJKaZ_DDCSiutsH', `refund \u001B[2J${'x'.repeat(200)}`), row('deploy-eu', 'Deploy')];

  const lines = stripVTControlCharacters(formatInbox(rows, Infinity)).split('\n');

  expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(120);
  expect(lines.slice(1)).toEqual([
    expect.stringMatching(/^Q-zCyvio +refund \\\S+\[2Jx+… +shop +2 more +1 h/),
    expect.stringMatching(/^deploy-eu +Deploy +shop +2 more +1 h/),
  ]);
});

it('shows the whole amount at 80 columns, wherever it stands in the title', () => {
  for (let length = 1; length < 60; length += 1) {
    const rows = [row('Q-zCyviofqJKaZ_DDCSiutsH', `refund order: ${'A'.repeat(length)}, amount: 250, note: broken`)];

    const text = stripVTControlCharacters(formatInbox(rows, 80));

    expect(text).toContain('amount: 250,');
    expect(Math.max(...text.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80);
  }
});
