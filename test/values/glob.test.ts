import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { compileGlob, toGlobRegExpSource } from '../../src/values/glob.ts';

const generateText = (signs: string): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...signs.split('')), maxLength: 5 });

it('matches the same texts with and without a regular expression', () => {
  const options = fc.record({ isCaseSensitive: fc.boolean(), isInAnyFolder: fc.boolean() });
  const property = fc.property(generateText('aA/.**'), generateText('aaA/.\n'), options, (glob, text, given) => {
    const source = `^${given.isInAnyFolder ? '(?:.*/)?' : ''}${toGlobRegExpSource(glob)}$`;
    expect(compileGlob(glob, given).test(text)).toBe(new RegExp(source, given.isCaseSensitive ? 's' : 'is').test(text));
  });
  fc.assert(property, { numRuns: 5_000 });
});
