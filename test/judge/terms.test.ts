import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { combineTerms, listApproverSets, satisfies, toApprovers, type LineTerms } from '../../src/judge/terms.ts';

const people = (...names: string[]) => ({ approvers: toApprovers(names) });

it.each<[string, (LineTerms | undefined)[], LineTerms]>([
  ['the approvers of the file if no line names any', [undefined, {}], people('boss')],
  ['only those of a line that names some', [undefined, people('lea')], people('lea')],
  [
    'a quorum with the approvers for whom it was written',
    [people('lea'), { ...people('fay', 'fin'), quorum: 2 }],
    { ...people('fay', 'fin'), quorum: 2, also: [people('lea')] },
  ],
  [
    "the file's approvers for a line with only a quorum",
    [{ quorum: 1 }, people('lea')],
    { ...people('boss'), quorum: 1, also: [people('lea')] },
  ],
  ['no set that another implies', [people('fay', 'lea'), people('lea'), people('lea')], people('lea')],
  [
    'the earliest deadline',
    [{ timeoutSeconds: 60 }, {}, { timeoutSeconds: 5 }],
    { ...people('boss'), timeoutSeconds: 5 },
  ],
  [
    'the arguments that all lines let approvers edit',
    [{ editable: ['a', 'b'] }, { editable: ['b'] }],
    { ...people('boss'), editable: ['b'] },
  ],
  ['no editable argument if a line names none', [{ editable: ['a'] }, undefined], { ...people('boss'), editable: [] }],
])('keeps %s', (_, lines, expected) => {
  expect(combineTerms(lines, ['boss'])).toEqual(expected);
});

it('is met by exactly the approvals that meet each line, in any order of the lines', () => {
  const names = ['a', 'b', 'c', 'd'];
  const aLine = fc
    .shuffledSubarray(names, { minLength: 1 })
    .chain((some) => fc.integer({ min: 1, max: some.length }).map((quorum) => ({ ...people(...some), quorum })));
  const isMet = (terms: LineTerms, voters: string[]): boolean =>
    listApproverSets(terms).every(
      ({ approvers = [], quorum = 1 }) =>
        approvers.filter((each) => 'id' in each && voters.includes(each.id)).length >= quorum,
    );
  const property = fc.property(fc.array(aLine, { minLength: 1, maxLength: 5 }), fc.subarray(names), (lines, voters) => {
    const combined = combineTerms(lines);

    expect(combineTerms(lines.toReversed())).toEqual(combined);
    expect(isMet(combined, voters)).toBe(lines.every((line) => isMet(line, voters)));
    expect(lines.every((line) => satisfies(combined, line))).toBe(true);
  });
  fc.assert(property, { numRuns: 500 });
});
