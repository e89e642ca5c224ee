import { expect, it } from 'vitest';
import { createCursor, INBOX_ORDER, splitCursor } from '../../src/server/cursor.ts';

it('reads a cursor back, also with spaces in an id', () => {
  const last = { priority: 'P1', deadline: '2026-03-01T09:00:00.000Z', requestId: 'release 4.2  final' };

  expect(splitCursor(createCursor(last, INBOX_ORDER), INBOX_ORDER)).toEqual(last);
});

it.each([undefined, ''])('starts a list without a cursor (%j) at its first row', (cursor) => {
  expect(splitCursor(cursor, INBOX_ORDER)).toBeUndefined();
});
