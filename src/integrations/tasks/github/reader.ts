import { z } from 'zod';
import { errorMessage } from '../../../contract/text.ts';
import { readHoldSeconds, type ProviderAnswer } from '../../../lib/http/answer.ts';
import { createProviderApi, type ProviderApi } from '../../../lib/http/api.ts';
import { GITHUB } from '../../../kinds/github/lookup.ts';

/** A pull request or an issue cannot be read, or not be worked on. The message is written for users. */
export class PullRequestError extends Error {
  override readonly name = 'PullRequestError';
}

/** GitHub has refused one request. A task can often start without that part. */
export class GitHubRefusal extends PullRequestError {
  readonly status: number;
  /** The status with GitHub's words. */
  readonly answer: string;

  constructor(what: string, { status, said }: Pick<ProviderAnswer, 'status' | 'said'>) {
    const answer = `${status} ${said.replaceAll(/\s+/g, ' ').replace(/\.$/, '')}`.trim();
    const next = [403, 404].includes(status)
      ? 'Check the permissions of the token'
      : 'Check MANDATE_GITHUB_URL and any proxy';
    super(`Can't read ${what}. GitHub answered: ${answer}. ${next}.`);
    this.status = status;
    this.answer = answer;
  }
}

const ANSWER_MS = 30_000;
// GitHub's maximum page size.
const PAGE = 100;
const MAX_PAGES = 30;
const MAX_REDIRECTS = 3;

const GraphAnswer = z.object({
  data: z.unknown().optional(),
  errors: z.array(z.object({ type: z.string().optional(), message: z.string() })).optional(),
});

/** Reads GitHub's APIs, one request at a time, as GitHub asks. Changes nothing. */
export class GitHubReader {
  /** The lists of which only the first pages were read. */
  readonly incomplete: string[] = [];
  readonly url: URL;
  readonly #api: ProviderApi;

  constructor(url: string, token: string) {
    this.url = new URL(url);
    this.#api = createProviderApi({ url: this.url.origin, token });
  }

  /** Requests a path of the REST API. Follows the redirects of a renamed repository, but takes the token nowhere else. */
  async request(path: string): Promise<ProviderAnswer> {
    let answer = await this.#send(this.url.pathname.replace(/\/$/, '') + path);
    for (let count = 0; count < MAX_REDIRECTS && [301, 307, 308].includes(answer.status); count += 1) {
      const location = answer.header('location') ?? '';
      if (!location.startsWith(`${this.url.origin}/`)) break;
      answer = await this.#send(location.slice(this.url.origin.length));
    }
    return answer;
  }

  /** `what` names the data in messages. */
  async get<T>(what: string, path: string, schema: z.ZodType<T>): Promise<T> {
    return parse(what, await this.request(path), schema);
  }

  /** Returns all pages of a list. `page` takes the entries out of one. */
  async list<T>(what: string, path: string, page: z.ZodType<T[]>): Promise<T[]> {
    const entries: T[] = [];
    for (let number = 1; number <= MAX_PAGES; number += 1) {
      const answer = await this.request(`${path}${path.includes('?') ? '&' : '?'}per_page=${PAGE}&page=${number}`);
      entries.push(...parse(what, answer, page));
      if (!/\brel="next"/.test(answer.header('link') ?? '')) return entries;
    }
    this.incomplete.push(`${what} after the first ${entries.length}`);
    return entries;
  }

  /** Returns all nodes of a list that a pull request has in the GraphQL API. */
  async listNodes<T>(pull: PullName, field: string, selection: string, node: z.ZodType<T>): Promise<T[]> {
    const query = `query($owner: String!, $name: String!, $number: Int!, $after: String) {
      repository(owner: $owner, name: $name) { pullRequest(number: $number) {
        list: ${field}(first: ${PAGE}, after: $after) { nodes { ${selection} } pageInfo { hasNextPage endCursor } }
      } }
    }`;
    const pageInfo = z.object({ hasNextPage: z.boolean(), endCursor: z.string().nullable() });
    const list = z.object({ nodes: z.array(node.nullable()), pageInfo });
    const Page = z.object({ repository: z.object({ pullRequest: z.object({ list }) }) });
    const [owner, name] = pull.repo.split('/');
    // GitHub Enterprise Server has /api/v3 and /api/graphql.
    const path = this.url.pathname.replace(/(?:\/v3)?\/?$/, '/graphql');
    const nodes: T[] = [];
    let after: string | null = null;
    for (let number = 1; number <= MAX_PAGES; number += 1) {
      const answer = await this.#send(path, { query, variables: { owner, name, number: pull.number, after } });
      // This API reports its errors with the status 200.
      const { data, errors: [error] = [] } = parse(field, answer, GraphAnswer);
      if (error?.type?.startsWith('RATE_LIMIT')) throw explainRateLimit({ ...answer, status: 429 });
      if (error !== undefined) throw new GitHubRefusal(field, { ...answer, said: error.message });
      const page: z.infer<typeof list> = parse(field, { ...answer, data }, Page).repository.pullRequest.list;
      nodes.push(...page.nodes.filter((each) => each !== null));
      if (!page.pageInfo.hasNextPage) break;
      after = page.pageInfo.endCursor;
    }
    return nodes;
  }

  async #send(path: string, body?: object): Promise<ProviderAnswer> {
    const request = { headers: GITHUB, signal: AbortSignal.timeout(ANSWER_MS) };
    const answer = await this.#api
      .request(path, body === undefined ? request : { ...request, method: 'POST', body })
      .catch((error: unknown) => {
        throw new PullRequestError(
          `GitHub cannot be reached at ${this.url.origin}: ${errorMessage(error)}. Check your network and try again.`,
        );
      });
    if (readHoldSeconds(answer, Date.now()) !== undefined) throw explainRateLimit(answer);
    if (answer.status !== 401) return answer;
    throw new PullRequestError(
      `GitHub rejected the token (${answer.said}). Set a valid one: export GH_TOKEN=$(gh auth token)`,
    );
  }
}

/** A pull request or an issue by its repository, such as `acme/shop`, and its number. */
export interface PullName {
  readonly repo: string;
  readonly number: number;
}

/** Returns the result of a read, or GitHub's refusal of it. Other errors, such as a rate limit, are thrown. */
export function catchRefusal<T>(read: Promise<T>): Promise<T | GitHubRefusal> {
  return read.catch((error: unknown) => {
    if (error instanceof GitHubRefusal) return error;
    throw error;
  });
}

function parse<T>(what: string, answer: ProviderAnswer, schema: z.ZodType<T>): T {
  // No refusal, because a task that started without this part would miss a failed check or a comment.
  if (answer.status >= 500)
    throw new PullRequestError(`GitHub failed to return ${what} (HTTP ${answer.status}). Try again in a few minutes.`);
  if (answer.status !== 200) throw new GitHubRefusal(what, answer);
  const parsed = schema.safeParse(answer.data);
  if (parsed.success) return parsed.data;
  throw new GitHubRefusal(what, { ...answer, said: 'with incomplete or unknown data' });
}

function explainRateLimit(answer: ProviderAnswer): PullRequestError {
  const minutes = Math.ceil((readHoldSeconds(answer, Date.now()) ?? 0) / 60);
  return new PullRequestError(
    `The token has reached GitHub's rate limit. Try again in ${minutes === 1 ? 'a minute' : `${minutes} minutes`}.`,
  );
}
