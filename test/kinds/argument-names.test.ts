import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { JsonObject } from '../../src/contract/json.ts';
import { renameArguments, restoreArguments } from '../../src/kinds/argument-names.ts';
import { readToolSchema } from '../../src/lib/json-schema/tool-schema.ts';

const toSchema = (names: string[]): JsonObject => ({
  type: 'object',
  properties: Object.fromEntries(names.map((name) => [name, {}])),
  required: names,
});
const listNames = (schema: JsonObject) => Object.keys(schema['properties'] as JsonObject);

it('gives a model readable names, and never that of another argument', () => {
  const renamed = renameArguments(
    toSchema(['$top', '$filter', 'filter', 'page[size]', 'Start<', 'Start>', 'Größe', '名前']),
  );

  expect(listNames(renamed)).toEqual([
    'top',
    'filter_2',
    'filter',
    'page_size',
    'Start_lt',
    'Start_gt',
    'Gro_e',
    'argument',
  ]);
  expect(renamed['required']).toEqual(listNames(renamed));
  expect(renamed).toMatchObject({ properties: { top: { description: 'Also known as "$top".' } } });
});

it('gives any arguments portable names, which lead back to the original ones', () => {
  const name = fc.oneof(fc.string({ unit: 'binary', maxLength: 80 }), fc.stringMatching(/^[$aA_.2-]{1,4}$/));
  fc.assert(
    fc.property(fc.uniqueArray(name, { maxLength: 8 }), (names) => {
      const schema = toSchema(names);
      const aliases = renameArguments(schema)['required'] as string[];
      const toInput = (keys: string[]) => Object.fromEntries(keys.map((key, index) => [key, index]));

      expect(aliases.filter((alias) => !/^[A-Za-z_]\w{0,63}$/.test(alias))).toEqual([]);
      expect(restoreArguments(toInput(aliases), schema)).toEqual(toInput(names));
      expect(restoreArguments(toInput(names), schema)).toEqual(toInput(names));
    }),
  );
});

it('keeps both values of a call that uses both names', () => {
  expect(restoreArguments({ top: 1, $top: 2 }, toSchema(['$top']))).toEqual({ top: 1, $top: 2 });
});

it("keeps the server's names wherever a reference leads below the top level", () => {
  const properties = { $top: { type: 'number' }, skip: { $ref: '#/properties/$top' }, and: { $ref: '#' } };
  const { parse } = readToolSchema(renameArguments({ type: 'object', properties, additionalProperties: false }));

  expect(parse({ top: 1, skip: 2, and: { $top: 3 } })).toHaveProperty('value');
  expect(parse({ skip: 'two' })).toHaveProperty('issues');
  expect(parse({ and: { top: 3 } })).toHaveProperty('issues');
});
