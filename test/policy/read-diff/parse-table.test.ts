import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseReadTable } from '../../../src/policy/read-diff/parse-table.ts';
import { toPlainJson } from '../../../src/policy/read-diff/value.ts';

it.each([
  ['id,name\n1,"Smith, ""Ann"""', 'Smith, "Ann"'],
  ['id;name\r\n1;Größe, groß\r\n', 'Größe, groß'],
  ['id\tname\n1\t5" pipe', '5" pipe'],
  ['id,name\n1,"Smith, A', 'Smith, A'],
])('reads the CSV %j', (text, name) => {
  expect(toPlainJson(parseReadTable(text)!.value)).toEqual([{ id: '1', name }]);
});

it('redacts a row that was cut off within a secret', () => {
  expect(parseReadTable('id,password,name\n1,a,Ana\n2,b,Ben\n3,"hunter,tw')?.rest).toBe('[removed]');
});

it('never throws for a malformed row', () => {
  const row = fc.string({ unit: fc.constantFrom('"', ',', 'a', ' ', '\r', '\0', '\\') });

  fc.assert(
    fc.property(row, (text) => {
      expect(() => parseReadTable(`id,name\n${text}`)).not.toThrow();
    }),
  );
});
