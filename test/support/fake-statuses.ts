import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { startFakeApi, type FakeApi } from './fake-api.ts';

const Status = z.object({
  state: z.enum(['error', 'failure', 'pending', 'success']),
  context: z.string().default('default'),
  description: z.string().max(140),
  target_url: z.url(),
});

/** GitHub's "Create a commit status". A commit shows the last status that was created for it. */
export interface FakeStatuses extends FakeApi {
  readonly token: string;
  /** The created statuses, in order. */
  readonly statuses: readonly (z.infer<typeof Status> & { readonly sha: string })[];
  statesOf(sha: string): string[];
  /** Counts the requests about a commit, including refused ones. */
  countRequests(sha: string): number;
}

export async function startFakeStatuses(): Promise<FakeStatuses> {
  const token = `github_pat_${randomBytes(18).toString('hex')}`;
  const statuses: FakeStatuses['statuses'][number][] = [];
  const api = await startFakeApi(({ method, url, headers, body }) => {
    if (headers['user-agent'] === undefined) return { status: 403, body: 'Request forbidden by administrative rules.' };
    if (headers.authorization !== `Bearer ${token}`) return { status: 401, body: { message: 'Bad credentials' } };
    const [, sha] = /^\/repos\/acme\/shop\/statuses\/([0-9a-f]{40})$/i.exec(url.pathname) ?? [];
    if (method !== 'POST' || sha === undefined) return { status: 404, body: { message: 'Not Found' } };
    const { data } = Status.safeParse(JSON.parse(body));
    if (data === undefined) return { status: 422, body: { message: 'Validation Failed' } };
    return { status: 201, body: { id: statuses.push({ ...data, sha }), ...data } };
  });
  return {
    ...api,
    token,
    statuses,
    statesOf: (sha) => statuses.filter((each) => each.sha === sha).map(({ state }) => state),
    countRequests: (sha) => api.requests.filter(({ url }) => url.pathname.endsWith(sha)).length,
  };
}
