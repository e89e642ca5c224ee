import { expect, it } from 'vitest';
import { toPeople } from '../../../src/integrations/calls/call.ts';
import type { ApproverSet } from '../../../src/contract/approval/terms.ts';
import { omitUndefined } from '../../../src/values/omit-undefined.ts';
import { combineTerms } from '../../../src/judge/terms.ts';
import { followApprovers, keepRequirements, type CallApprovers } from '../../../src/policy/call/changed-approvers.ts';

/** Reads `2 lea ben, 1 fin`: the quorum and the names of each line. */
function parseLines(text: string): ApproverSet[] {
  return text.split(', ').map((line) => {
    const [quorum, ...ids] = line.split(' ');
    return { approvers: ids.map((id) => ({ id })), quorum: Number(quorum) };
  });
}

function toTerms(text: string): CallApprovers {
  const { quorum = 1, approvers, sets } = toPeople(combineTerms(parseLines(text)));
  return { ...omitUndefined({ approvers, sets }), rule: { quorum } };
}

it.each([
  ['adds a stand-in', '1 lea', '1 lea max', '1 lea max'],
  ['keeps the quorum', '2 lea ben', '1 lea ben max', '2 lea ben max'],
  ['keeps the set of a deleted line', '1 fin, 1 lea', '1 lea max', '1 fin, 1 lea max'],
  [
    'asks for a line that the first one had implied',
    '1 lea, 1 lea ben',
    '1 lea max, 1 lea ben',
    '1 lea ben, 1 lea max',
  ],
  [
    'tells lines with the same people apart',
    '2 lea ben, 1 lea ben',
    '2 lea ben max, 1 lea ben',
    '1 lea ben, 2 lea ben max',
  ],
  ['adds no stand-in whom another line makes useless', '1 lea, 1 lea', '1 lea max, 1 lea', undefined],
  ['leaves a higher quorum to the gate', '1 lea ben', '2 lea ben', undefined],
  ['gives a stand-in no more than the rules do', '1 lea', '2 lea max', '2 lea max'],
  ['replaces an approver', '1 lea, 1 fin', '1 max, 1 fin', '1 fin, 1 max'],
  ['replaces an approver by the one of another line', '1 lea, 1 fin', '1 lea, 1 lea', '1 lea'],
  [
    'replaces an approver who stays on another line',
    '1 lea fin, 1 ben fin',
    '1 lea fin, 1 ben lea',
    '1 ben lea, 1 lea fin',
  ],
  [
    'takes no implied line for the successor of a deleted one',
    '1 lea, 1 lea ben, 1 fin',
    '1 lea, 1 lea ben',
    undefined,
  ],
  ['keeps the quorum in a replacement', '2 lea ben', '1 max ben', '2 max ben'],
  ['lowers a quorum that the new approvers cannot reach', '2 lea ben', '1 max', '1 max'],
])('%s', (_title, before, after, expected) => {
  const hasFewerLines = parseLines(after).length < parseLines(before).length;
  const next = followApprovers(toTerms(before), toTerms(after), parseLines(after), hasFewerLines);

  const sets = next && (next.sets ?? [{ approvers: next.approvers ?? [], quorum: next.rule?.quorum }]);
  const texts = sets?.map(({ approvers, quorum }) => [quorum, ...approvers.flatMap(Object.values)].join(' '));
  expect(texts?.toSorted().join(', ')).toBe(expected);
});

it.each([
  ['keeps the quorum of an unknown approval rule', '1 lea ben', '2 lea ben', '1 lea ben max', '2 lea ben max'],
  ['lets the lines lower their own quorum', '2 lea ben', '2 lea ben', '1 max', '1 max'],
  ['takes people whom an unknown approval rule names', '1 zoe', '1 lea ben', '1 ben', '1 ben'],
  ['takes no others in their place', '1 zoe', '1 lea ben', '1 max', undefined],
  ['leaves a further set to a worker', '1 zoe', '1 lea ben', '1 zoe, 1 fin', undefined],
])('%s', (_title, before, asked, after, expected) => {
  const current = { byLines: toTerms(before), asked: toTerms(asked) };

  const kept = keepRequirements(current, { byLines: toTerms(after), asked: toTerms(after) });

  expect(kept).toEqual(expected && toTerms(expected));
});
