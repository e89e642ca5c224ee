import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { onTestFinished } from 'vitest';
import { startFakeApi, type ApiAnswer, type ApiRequest } from './fake-api.ts';
import type { GitWorld } from './git-world.ts';

interface Written {
  readonly by: string;
  readonly body: string;
  /** Default: after the last commit. */
  readonly isEarly?: boolean;
}

interface ReviewState {
  state: 'open' | 'closed' | 'merged';
  author: string;
  /** The repository of the branch. Null for a deleted fork. */
  headRepo: string | null;
  /** Default: the branch's tip. */
  headSha?: string;
  /** How many more answers lack `mergeable`. */
  computing: number;
  lines: (Written & { readonly path?: string; readonly replyTo?: number; readonly isResolved?: boolean })[];
  reviews: (Written & { readonly state: string })[];
  comments: Written[];
  /** Each job is the only one of its run. Runs with one name are runs of one workflow. */
  jobs: { readonly name: string; readonly conclusion: string | null; readonly log?: string }[];
  checkRuns: object[];
  statuses: object[];
  /** Answers in place of the usual ones, by the end of the path. */
  readonly answers: Record<string, ApiAnswer>;
}

export const PULL_BRANCH = 'fix/cart';
// `lea` is a private member, and `rob` a member who may only read.
const ACCESS: Record<string, string> = {
  gus: 'write',
  ana: 'admin',
  lea: 'write',
  rob: 'read',
  'merger[bot]': 'write',
};
const ASSOCIATIONS: Record<string, string> = { gus: 'MEMBER', ana: 'MEMBER', rob: 'MEMBER' };
const [EARLY, COMMITTED, LATE] = ['2020-01-01T00:00:00Z', '2020-01-02T00:00:00Z', '2020-01-03T00:00:00Z'];

/**
 * Serves the pull request 12 of `octo/site` like a GitHub Enterprise Server, with pages, late `mergeable`, and logs on
 * another host. The checkout's remote still has the former name `octo/old`. The token is that of `gus`.
 */
export async function startFakeReview({ remote, folder, git, options }: GitWorld) {
  const token = `ghp_${randomBytes(18).toString('hex')}`;
  const state: ReviewState = {
    state: 'open',
    author: 'gus',
    headRepo: 'octo/site',
    computing: 0,
    lines: [],
    reviews: [],
    comments: [],
    jobs: [],
    checkRuns: [],
    statuses: [],
    answers: {},
  };
  const storage = await startFakeApi(({ url, headers }) =>
    headers.authorization === undefined
      ? { status: 200, body: state.jobs[Number(url.pathname.slice(1))]?.log ?? '' }
      : fault(403, 'Server failed to authenticate the request.'),
  );
  const api = await startFakeApi(handle);
  onTestFinished(async () => void (await Promise.all([api.close(), storage.close()])));
  const address = `${api.url}/octo/old.git`;
  git(folder, 'remote', 'set-url', 'origin', address);
  git(folder, 'config', `url.${remote}.insteadOf`, address);

  const tip = (): string => state.headSha ?? git(remote, 'rev-parse', PULL_BRANCH);
  const isMergeable = (): boolean =>
    spawnSync('git', ['merge-tree', '--write-tree', 'main', PULL_BRANCH], { ...options, cwd: remote }).status === 0;

  function handle({ url, headers, body }: ApiRequest): ApiAnswer {
    if (headers.authorization !== `Bearer ${token}`) return fault(401, 'Bad credentials');
    const [, given] = Object.entries(state.answers).find(([end]) => url.pathname.endsWith(end)) ?? [];
    if (given !== undefined) return given;
    if (url.pathname === '/api/graphql') return query(body);
    if (url.pathname === '/api/v3/user') return ok({ login: 'gus' });
    if (url.pathname.startsWith('/api/v3/repos/octo/old/')) {
      const location = api.url + url.pathname.replace('/repos/octo/old/', '/repositories/7/') + url.search;
      return { ...fault(301, 'Moved Permanently'), headers: { location } };
    }
    const [, path = ''] = /^\/api\/v3\/(?:repos\/octo\/site|repositories\/7)\/(.*)$/.exec(url.pathname) ?? [];
    return answer(path, url) ?? fault(404, 'Not Found');
  }

  function answer(path: string, url: URL): ApiAnswer | undefined {
    const [, login] = /^collaborators\/(.+)\/permission$/.exec(path) ?? [];
    if (login !== undefined) return ok({ permission: ACCESS[login] ?? 'read' });
    const [, kind, index] = /^actions\/(runs|jobs)\/(\d+)\/(?:jobs|logs)$/.exec(path) ?? [];
    if (kind === 'jobs') return { status: 302, headers: { location: `${storage.url}/${index}?sig=signed` } };
    const runs = state.jobs.map(({ name, conclusion }, id) => {
      const workflow_id = state.jobs.findIndex((job) => job.name === name);
      const status = conclusion === null ? 'in_progress' : 'completed';
      return { id, name, conclusion, status, workflow_id, event: 'push', steps: [{ name: 'Run it', conclusion }] };
    });
    if (kind === 'runs') return page(url, [{ ...runs[Number(index)], name: 'linux' }], 'jobs');
    if (path === 'pulls') return page(url, url.searchParams.get('head') === `octo:${PULL_BRANCH}` ? [showPull()] : []);
    if (path === 'pulls/12')
      return ok({ ...showPull(), mergeable: (state.computing -= 1) >= 0 ? null : isMergeable() });
    if (path === 'pulls/12/comments') return page(url, state.lines.map(showLine));
    if (path === 'pulls/12/reviews')
      return page(
        url,
        state.reviews.map((each) => ({ ...show(each), state: each.state, submitted_at: show(each).updated_at })),
      );
    if (path === 'issues/12/comments') return page(url, state.comments.map(show));
    const sha = tip();
    if (path === 'actions/runs')
      return page(url, url.searchParams.get('head_sha') === sha ? runs : [], 'workflow_runs');
    const ofJobs = runs.map((run) => ({ ...run, app: { slug: 'github-actions' } }));
    if (path === `commits/${sha}/check-runs`) return page(url, [...ofJobs, ...state.checkRuns], 'check_runs');
    if (path === `commits/${sha}/status`) return page(url, state.statuses, 'statuses');
    return path === `git/commits/${sha}` ? ok({ committer: { date: COMMITTED } }) : undefined;
  }

  function showPull(): object {
    const repo = (name: string | null) => name && { full_name: name, clone_url: `${api.url}/${name}.git` };
    return {
      ...show({ by: state.author, body: 'Totals have too many digits.' }),
      number: 12,
      title: 'Round the total',
      html_url: `${api.url}/octo/site/pull/12`,
      state: state.state === 'open' ? 'open' : 'closed',
      merged_at: state.state === 'merged' ? LATE : null,
      head: { ref: PULL_BRANCH, sha: tip(), repo: repo(state.headRepo) },
      base: { ref: 'main', repo: repo('octo/site') },
    };
  }

  function query(body: string): ApiAnswer {
    const sent = JSON.parse(body) as { query: string; variables: { name: string; after: string | null } };
    if (sent.variables.name !== 'site')
      return ok({ data: null, errors: [{ type: 'NOT_FOUND', message: 'Not found' }] });
    const all = sent.query.includes('reviewThreads(')
      ? state.lines.flatMap(({ replyTo, isResolved = false }, id) =>
          replyTo === undefined ? { isResolved, comments: { nodes: [{ id: `PRRC_${id}` }] } } : [],
        )
      : state.reviews.map(({ by }) => ({
          author: { __typename: by.endsWith('[bot]') ? 'Bot' : 'User', login: by.replace('[bot]', '') },
          authorCanPushToRepository: ['admin', 'write'].includes(ACCESS[by] ?? ''),
        }));
    const start = Number(sent.variables.after ?? 0);
    const pageInfo = { hasNextPage: all.length > start + 100, endCursor: String(start + 100) };
    return ok({ data: { repository: { pullRequest: { list: { nodes: all.slice(start, start + 100), pageInfo } } } } });
  }

  const url = `${api.url}/api/v3`;
  return { state, token, url, api, storage, isMergeable, env: { MANDATE_GITHUB_URL: url, GH_TOKEN: token } };
}

function show({ by, body, isEarly }: Written) {
  return {
    user: { login: by, type: by.endsWith('[bot]') ? 'Bot' : 'User' },
    author_association: ASSOCIATIONS[by] ?? 'NONE',
    body,
    updated_at: isEarly ? EARLY : LATE,
  };
}

function showLine(comment: ReviewState['lines'][number], id: number): object {
  const { path = 'cart.js', replyTo } = comment;
  const place = {
    path,
    line: 1,
    start_line: null,
    original_line: 1,
    side: 'RIGHT',
    diff_hunk: '@@ -1 +1 @@\n-1\n+round',
  };
  return { ...show(comment), ...place, id, node_id: `PRRC_${id}`, in_reply_to_id: replyTo };
}

function page(url: URL, entries: readonly object[], field?: string): ApiAnswer {
  const size = Math.min(Number(url.searchParams.get('per_page') ?? 30), 100);
  const number = Number(url.searchParams.get('page') ?? 1);
  const shown = entries.slice((number - 1) * size, number * size);
  const next = new URL(url);
  next.searchParams.set('page', String(number + 1));
  return {
    ...ok(field === undefined ? shown : { total_count: entries.length, [field]: shown }),
    headers: entries.length > number * size ? { link: `<${next.href}>; rel="next"` } : {},
  };
}

function ok(body: unknown): ApiAnswer {
  return { status: 200, body };
}

export function fault(status: number, message: string): ApiAnswer {
  return { status, body: { message, status: String(status) } };
}
