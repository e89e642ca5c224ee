import { randomBytes } from 'node:crypto';
import { startFakeApi, type ApiAnswer, type ApiRequest, type FakeApi } from './fake-api.ts';

interface Pull {
  readonly title: string;
  readonly body: string;
  readonly head: string;
  readonly base: string;
  readonly draft: boolean;
  /** Default: open. */
  state?: 'closed';
}

/** GitHub's REST API for the pull requests of `octo/site`, served like a GitHub Enterprise Server. */
export interface FakePulls extends FakeApi {
  readonly token: string;
  /** The address of the repository on this server. Tests map it to a folder with git's `insteadOf`. */
  readonly remote: string;
  readonly pulls: Pull[];
  /** Refuses drafts from now on, as some plans do in private repositories. */
  refuseDrafts(): void;
}

/** `hasBranch` gets the branch of a fork as `OWNER:BRANCH`. */
export async function startFakePulls(hasBranch: (branch: string) => boolean): Promise<FakePulls> {
  const token = `ghp_${randomBytes(18).toString('hex')}`;
  const pulls: Pull[] = [];
  let hasDrafts = true;

  function handle({ method, url, headers, body }: ApiRequest): ApiAnswer {
    if (headers.authorization !== `Bearer ${token}`) return { status: 401, body: { message: 'Bad credentials' } };
    if (url.pathname !== '/api/v3/repos/octo/site/pulls') return { status: 404, body: { message: 'Not Found' } };
    if (method === 'POST') return create(JSON.parse(body) as Pull);
    return {
      status: 200,
      body: pulls.filter(({ head }) => withOwner(head) === url.searchParams.get('head')).map(show),
    };
  }

  function create(pull: Pull): ApiAnswer {
    const field = (['head', 'base'] as const).find((name) => !hasBranch(pull[name]));
    if (field !== undefined) return invalid({ field, code: 'invalid' });
    if (pulls.some(({ head, base, state }) => head === pull.head && base === pull.base && state === undefined))
      return invalid({ code: 'custom', message: `A pull request already exists for octo:${pull.head}.` });
    if (pull.draft && !hasDrafts)
      return { status: 422, body: { message: 'Draft pull requests are not supported in this repository.' } };
    pulls.push(pull);
    return { status: 201, body: show(pull) };
  }

  function show(pull: Pull): object {
    const number = pulls.indexOf(pull) + 1;
    const refs = { head: { ref: pull.head }, base: { ref: pull.base } };
    return { ...pull, ...refs, number, state: pull.state ?? 'open', html_url: `${api.url}/octo/site/pull/${number}` };
  }

  const api = await startFakeApi(handle);
  return {
    ...api,
    url: `${api.url}/api/v3`,
    remote: `${api.url}/octo/site.git`,
    token,
    pulls,
    refuseDrafts: () => void (hasDrafts = false),
  };
}

function withOwner(head: string): string {
  return head.includes(':') ? head : `octo:${head}`;
}

function invalid(error: object): ApiAnswer {
  return { status: 422, body: { message: 'Validation Failed', errors: [{ resource: 'PullRequest', ...error }] } };
}
