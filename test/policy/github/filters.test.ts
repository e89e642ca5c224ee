import { expect, it } from 'vitest';
import { Events } from '../../../src/contract/github-events.ts';
import { EventPayload, findCommit } from '../../../src/policy/github/event.ts';
import { listDrops } from '../../../src/policy/github/filters.ts';
import { aSha, commentEvent, NO_SHA, pullRequestEvent, pushEvent } from '../../support/github-events.ts';

const ON = ['push', 'pull_request.opened', 'pull_request.synchronize', 'issue_comment.created'];

function filtersOf(given: object, fields: object): string[] {
  const { github } = Events.parse({ github: [{ on: ON, repos: ['acme/shop'], run: 'review.yaml', ...fields }] });
  const event = EventPayload.parse(given);
  const name = event.ref ? 'push' : `${event.comment ? 'issue_comment' : 'pull_request'}.${event.action}`;
  return github.flatMap((rule) => listDrops(rule, name, event)).map(({ filter }) => filter);
}

const HIDDEN_MEMBER = pullRequestEvent({ association: 'CONTRIBUTOR', headRepo: 'acme/shop' });
const DEPENDABOT = pullRequestEvent({ association: 'CONTRIBUTOR', headRepo: 'acme/shop', author: 'dependabot[bot]' });
const NEW_BRANCH = pushEvent('refs/heads/release/1', { created: true, before: NO_SHA, commits: [] });

it.each<[what: string, event: object, rule?: object]>([
  ['a repository in another case', pullRequestEvent({ repo: 'Acme/Shop' })],
  ['an owner in another case', pullRequestEvent(), { repos: ['ACME/*'] }],
  ['a member with a private membership', HIDDEN_MEMBER],
  ['a listed bot', DEPENDABOT, { bots: ['Dependabot[bot]'] }],
  ["a bot's commit in a person's pull request", pullRequestEvent({ action: 'synchronize', sender: 'autofix[bot]' })],
  ['a push', pushEvent('refs/heads/fix/cart')],
  ['a push to a named branch', pushEvent('refs/heads/release/1/a'), { branches: ['main', 'release/**'] }],
  ['a named new branch', NEW_BRANCH, { branches: ['release/*'] }],
  ['a tag', pushEvent('refs/tags/v1.0')],
  ['a named tag', pushEvent('refs/tags/v1.0'), { tags: ['v*'] }],
  ['a comment that quotes Mandate', commentEvent('> <!-- mandate:draft:a -->\n\nWhy?')],
])('lets %s pass', (_what, event, rule = {}) => {
  expect(filtersOf(event, rule)).toEqual([]);
});

it.each<[what: string, filters: string[], event: object, rule?: object]>([
  ["a stranger's fork", ['from'], pullRequestEvent({ association: 'CONTRIBUTOR' })],
  [
    "a stranger's pull request for a branch of a public repository",
    ['from'],
    {
      ...pullRequestEvent({ association: 'NONE', headRepo: 'acme/shop' }),
      repository: { full_name: 'acme/shop', private: false },
    },
  ],
  ['a member if only owners count', ['from'], HIDDEN_MEMBER, { from: ['OWNER'] }],
  ['a bot', ['bots'], DEPENDABOT],
  ["a bot's comment", ['bots'], commentEvent('Coverage: 80%', 'codecov[bot]')],
  ["Mandate's comment", ['event'], commentEvent('<!-- mandate:draft:a -->\n\nDone.')],
  ["Mandate's push", ['branches'], pushEvent('refs/heads/mandate/cart-4f2a')],
  ['a deleted branch', ['event'], pushEvent('refs/heads/main', { after: NO_SHA }), { branches: ['main'] }],
  ['a deleted tag', ['event'], pushEvent('refs/tags/v1', { after: NO_SHA }), { tags: ['v*'] }],
  ['a branch without new commits', ['branches'], NEW_BRANCH],
  ['another branch', ['branches'], pushEvent('refs/heads/main-2'), { branches: ['main'] }],
  ['another base', ['branches'], pullRequestEvent(), { branches: ['develop'] }],
  ['a tag', ['tags'], pushEvent('refs/tags/main'), { branches: ['main'] }],
  ['a branch if the rule names only tags', ['branches'], pushEvent('refs/heads/v1'), { tags: ['v*'] }],
  ['notes', ['event'], pushEvent('refs/notes/commits')],
  [
    'an event for several reasons',
    ['on', 'repos', 'from'],
    pullRequestEvent({ action: 'labeled', repo: 'acme/shop2', association: 'NONE' }),
  ],
])('drops %s by %j', (_what, filters, event, rule = {}) => {
  expect(filtersOf(event, rule)).toEqual(filters);
});

it('finds the commit of an annotated tag', () => {
  const id = aSha();
  expect(findCommit(EventPayload.parse(pushEvent('refs/tags/v1', { head_commit: { id } })))).toBe(id);
});
