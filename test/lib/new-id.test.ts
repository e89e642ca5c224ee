import { expect, it } from 'vitest';
import { newId } from '../../src/lib/new-id.ts';

it('request ids have 144 bits and never look like a command option', () => {
  const ids = Array.from({ length: 2_000 }, newId);

  expect(new Set(ids).size).toBe(2_000);
  expect(ids.filter((id) => !/^[A-Za-z0-9_][A-Za-z0-9_-]{23}$/.test(id))).toEqual([]);
});
