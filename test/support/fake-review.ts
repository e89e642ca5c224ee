import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { onTestFinished } from 'vitest';
import { startFakeApi, type ApiAnswer, type ApiRequest } from './fake-api.ts';
import type { GitWorld } from './git-world.ts';

interface Written {
  readonly by: string;
  readonly body: string;
}

interface Issue extends Written {
  readonly isClosed?: boolean;
  readonly comments?: readonly Written[];
}

interface Check {
  readonly name: string;
  readonly conclusion: string | null;
  readonly annotations?: readonly object[];
}

interface ReviewState {
  state: 'open' | 'closed' | 'merged';
  author: string;
  branch: string;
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
  jobs: (Check & { readonly log?: string; readonly continuesOnError?: boolean })[];
  checkRuns: (Check & { readonly output?: object })[];
  statuses: object[];
  /** By repository and number, such as `octo/site/issues/42`. */
  readonly issues: Record<string, Issue>;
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
const TIME = '2020-01-01T00:00:00Z';
// The check run of a job has an id of its own.
const FIRST_CHECK_RUN = 100;

/**
 * Serves issues and the pull request 12 of `octo/site` like a GitHub Enterprise Server, with pages, late `mergeable`, and logs on
 * another host. The checkout's remote still has the former name `octo/old`. The token is that of `gus`.
 */
export async function startFakeReview({ remote, folder, git, options }: GitWorld) {
  const token = `ghp_${randomBytes(18).toString('hex')}`;
  const state: ReviewState = {
    state: 'open',
    author: 'gus',
    branch: PULL_BRANCH,
    headRepo: 'octo/site',
    computing: 0,
    lines: [],
    reviews: [],
    comments: [],
    jobs: [],
    checkRuns: [],
    statuses: [],
    issues: {},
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

  const tip = (): string => state.headSha ?? git(remote, 'rev-parse', state.branch);
  const isMergeable = (): boolean =>
    spawnSync('git', ['merge-tree', '--write-tree', 'main', state.branch], { ...options, cwd: remote }).status === 0;

  function handle({ url, headers, body }: ApiRequest): ApiAnswer {
    if (headers.authorization !== `Bearer ${token}`) return fault(401, 'Bad credentials');
    const [, given] = Object.entries(state.answers).find(([end]) => url.pathname.endsWith(end)) ?? [];
    if (given !== undefined) return given;
    if (url.pathname === '/api/graphql') return query(body);
    if (url.pathname === '/api/v3/user') return ok({ login: 'gus' });
    if (/^\/api\/v3\/repos\/octo\/old\b/.test(url.pathname)) {
      const location = api.url + url.pathname.replace('/repos/octo/old', '/repositories/7') + url.search;
      return { ...fault(301, 'Moved Permanently'), headers: { location } };
    }
    const full = url.pathname.replace('/repositories/7', '/repos/octo/site').replace('/api/v3/repos/', '');
    if (full === 'octo/site') return ok(showRepo(full));
    const [, path = ''] = /^octo\/site\/(.*)$/.exec(full) ?? [];
    return answerIssue(full, url) ?? answer(path, url) ?? fault(404, 'Not Found');
  }

  function answerIssue(path: string, url: URL): ApiAnswer | undefined {
    const [, name = '', repo = '', number, comments] = /^((.+)\/issues\/(\d+))(\/comments)?$/.exec(path) ?? [];
    const about = { number: Number(number), repository_url: `${api.url}/api/v3/repos/${repo}` };
    if (path === 'octo/site/issues/12') return ok({ ...showPull(), ...about, pull_request: { url: 'pulls/12' } });
    const issue = state.issues[name];
    if (issue === undefined) return undefined;
    if (comments !== undefined) return page(url, (issue.comments ?? []).map(showComment));
    const association = repo.startsWith(`${issue.by}/`) && { author_association: 'OWNER' };
    const html_url = `${api.url}/${name}`;
    return ok({
      ...show(issue),
      ...association,
      ...about,
      html_url,
      title: 'Totals are wrong',
      state: issue.isClosed ? 'closed' : 'open',
    });
  }

  function answer(path: string, url: URL): ApiAnswer | undefined {
    const [, login] = /^collaborators\/(.+)\/permission$/.exec(path) ?? [];
    if (login !== undefined) return ok({ permission: ACCESS[login] ?? 'read' });
    const [, kind, index] = /^actions\/(runs|jobs)\/(\d+)\/(?:jobs|logs)$/.exec(path) ?? [];
    if (kind === 'jobs') return { status: 302, headers: { location: `${storage.url}/${index}?sig=signed` } };
    const runs = state.jobs.map(({ name, conclusion, continuesOnError }, id) => {
      const workflow_id = state.jobs.findIndex((job) => job.name === name);
      const status = statusOf(conclusion);
      return { id, name, conclusion: continuesOnError ? 'success' : conclusion, status, workflow_id, event: 'push' };
    });
    if (kind === 'runs') return page(url, [showJob(Number(index))], 'jobs');
    const checks = [...state.jobs.map((job) => ({ ...job, app: { slug: 'github-actions' } })), ...state.checkRuns];
    const [, checkId] = /^check-runs\/(\d+)\/annotations$/.exec(path) ?? [];
    if (checkId !== undefined) return page(url, checks[Number(checkId) - FIRST_CHECK_RUN]?.annotations ?? []);
    if (path === 'pulls') return page(url, url.searchParams.get('head') === `octo:${PULL_BRANCH}` ? [showPull()] : []);
    if (path === 'pulls/12')
      return ok({ ...showPull(), mergeable: (state.computing -= 1) >= 0 ? null : isMergeable() });
    if (path === 'pulls/12/comments') return page(url, state.lines.map(showLine));
    if (path === 'pulls/12/reviews')
      return page(
        url,
        state.reviews.map((each, id) => ({
          ...show(each),
          node_id: `PRR_${id}`,
          state: each.state,
          ...(each.state !== 'PENDING' && { submitted_at: TIME }),
        })),
      );
    if (path === 'issues/12/comments') return page(url, state.comments.map(showComment));
    const sha = tip();
    if (path === 'actions/runs')
      return page(url, url.searchParams.get('head_sha') === sha ? runs : [], 'workflow_runs');
    if (path === `commits/${sha}/check-runs`) return page(url, checks.map(showCheckRun), 'check_runs');
    return path === `commits/${sha}/status` ? page(url, state.statuses, 'statuses') : undefined;
  }

  function showJob(id: number): object {
    const conclusion = state.jobs[id]?.conclusion ?? null;
    const check_run_url = `${api.url}/api/v3/repos/octo/site/check-runs/${FIRST_CHECK_RUN + id}`;
    const steps = [{ name: 'Run it', conclusion }];
    return { id, name: 'linux', conclusion, status: statusOf(conclusion), check_run_url, steps };
  }

  function showRepo(name: string): object {
    return { full_name: name, clone_url: `${api.url}/${name}.git` };
  }

  function showPull(): object {
    return {
      ...show({ by: state.author, body: 'Totals have too many digits.' }),
      number: 12,
      title: 'Round the total',
      html_url: `${api.url}/octo/site/pull/12`,
      state: state.state === 'open' ? 'open' : 'closed',
      merged_at: state.state === 'merged' ? TIME : null,
      head: { ref: state.branch, sha: tip(), repo: state.headRepo && showRepo(state.headRepo) },
      base: { ref: 'main', repo: showRepo('octo/site') },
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

function show({ by, body }: Written) {
  return {
    user: { login: by, type: by.endsWith('[bot]') || by === 'Copilot' ? 'Bot' : 'User' },
    author_association: ASSOCIATIONS[by] ?? 'NONE',
    body,
  };
}

function showComment(comment: Written, id: number): object {
  return { ...show(comment), node_id: `IC_${id}`, created_at: TIME };
}

function showCheckRun(check: ReviewState['checkRuns'][number] & { app?: object }, index: number): object {
  const { name, conclusion, app, annotations = [] } = check;
  const output = { ...check.output, annotations_count: annotations.length };
  return { id: FIRST_CHECK_RUN + index, name, conclusion, status: statusOf(conclusion), app, output };
}

function statusOf(conclusion: string | null): string {
  return conclusion === null ? 'in_progress' : 'completed';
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
  return { ...show(comment), ...place, id, node_id: `PRRC_${id}`, in_reply_to_id: replyTo, created_at: TIME };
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
