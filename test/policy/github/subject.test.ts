import { expect, it } from 'vitest';
import { EventPayload, readSubject } from '../../../src/policy/github/event.ts';
import { advanceSubject, nameCommit, type SubjectState } from '../../../src/policy/github/subject.ts';
import { aSha, commentEvent, NO_SHA, pullRequestEvent, pushEvent } from '../../support/github-events.ts';

const [first, second] = [aSha(), aSha()];
const number = 7;
const opened = pullRequestEvent({ number, head: first });
const pushed = (head: string, before: string, at: number): object =>
  pullRequestEvent({ number, action: 'synchronize', head, before, second: at });

function stateAfter(events: readonly object[]): SubjectState | undefined {
  let state: SubjectState | undefined;
  for (const event of events) state = advanceSubject(state, readSubject(EventPayload.parse(event)) as SubjectState);
  return state;
}

it.each<[what: string, events: object[], state: Partial<SubjectState>]>([
  ['a push', [opened, pushed(second, first, 5)], { sha: second, isClosed: false }],
  ['a push in the same second', [opened, pushed(second, first, 0)], { sha: second }],
  ['a push back to the first commit', [opened, pushed(second, first, 5), pushed(first, second, 9)], { sha: first }],
  ['closing', [opened, pullRequestEvent({ number, head: first, action: 'closed', second: 5 })], { isClosed: true }],
  ['a comment', [opened, commentEvent('Nice', 'ben', number), pushed(second, first, 5)], { sha: second }],
  ['deleting', [pushEvent('refs/heads/a'), pushEvent('refs/heads/a', { after: NO_SHA }, 5)], { isClosed: true }],
])('knows the state after %s, in either order of delivery', (_what, events, state) => {
  expect(stateAfter(events)).toMatchObject(state);
  expect(stateAfter(events.toReversed())).toMatchObject(state);
});

it('names the commit once, even in the longest title', () => {
  expect(nameCommit(`Merge ${first}?`, first)).toBe(`Merge ${first}?`);
  expect(nameCommit('x'.repeat(200), first)).toHaveLength(200);
  expect(nameCommit('x'.repeat(200), first)).toContain(first.slice(0, 7));
});
