import { randomBytes, randomInt } from 'node:crypto';

// Events shaped as in GitHub's documentation, with the fields that matter here.

export const aSha = (): string => randomBytes(20).toString('hex');

export const NO_SHA = '0'.repeat(40);

const anAccount = (login: string): object => ({ login, id: 2, type: login.endsWith('[bot]') ? 'Bot' : 'User' });

/** Times of events count in seconds from here. */
const START = 1_700_000_000;

interface PullRequestChanges {
  readonly action?: string;
  readonly number?: number;
  readonly association?: string;
  readonly author?: string;
  readonly sender?: string;
  readonly repo?: string;
  /** Default: a fork. */
  readonly headRepo?: string;
  readonly base?: string;
  readonly head?: string;
  readonly before?: string;
  readonly second?: number;
}

export function pullRequestEvent(changes: PullRequestChanges = {}): object {
  const { action = 'opened', number = randomInt(1e9), association = 'MEMBER', author = 'octocat' } = changes;
  const { sender = author, repo = 'acme/shop', headRepo = 'octocat/shop', base = aSha(), head = aSha() } = changes;
  return {
    action,
    number,
    ...(action === 'synchronize' && { before: changes.before ?? aSha(), after: head }),
    pull_request: {
      number,
      state: action === 'closed' ? 'closed' : 'open',
      title: 'Change the price + tax, 100% & more: 5 €',
      body: null,
      milestone: null,
      user: anAccount(author),
      author_association: association,
      updated_at: new Date((START + (changes.second ?? 0)) * 1_000).toISOString().replace('.000', ''),
      base: { ref: 'main', sha: base, repo: { full_name: repo } },
      head: { ref: 'price', sha: head, repo: { full_name: headRepo } },
    },
    repository: { id: 1, full_name: repo, private: true },
    sender: anAccount(sender),
  };
}

export function pushEvent(ref: string, changes: Readonly<Record<string, unknown>> = {}, second = 0): object {
  const { after = aSha() } = changes;
  const deleted = after === NO_SHA;
  return {
    ref,
    before: aSha(),
    after,
    created: false,
    deleted,
    commits: deleted ? [] : [{ id: after }],
    head_commit: deleted ? null : { id: after },
    repository: { id: 1, full_name: 'acme/shop', pushed_at: START + second },
    sender: anAccount('octocat'),
    ...changes,
  };
}

export function commentEvent(body: string, sender = 'octocat', number = 3): object {
  return {
    action: 'created',
    issue: { number, state: 'open', user: anAccount('hubot'), author_association: 'NONE' },
    comment: { id: 5, body, user: anAccount(sender), author_association: 'MEMBER' },
    repository: { id: 1, full_name: 'acme/shop' },
    sender: anAccount(sender),
  };
}
