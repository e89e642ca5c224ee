import { execFile, execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { built } from '../cli/support/built.ts';
import { castVote } from '../support/cast-vote.ts';
import { serveGit } from '../support/git-server.ts';
import { pullRequestEvent } from '../support/github-events.ts';
import { startGithubWorld, type GithubWorld } from '../support/github-world.ts';
import { until } from '../support/until.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const EXAMPLE = path.join(ROOT, 'examples', 'pull-request');

let folder: string;
let origin: string;
let clone: string;
let manual: string;
let world: GithubWorld;
beforeAll(async () => {
  // The example's reviewer loads the built package.
  await built();
  folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-pull-request-'));
  origin = path.join(folder, 'origin');
  clone = path.join(folder, 'clone');
  execFileSync('git', ['init', '--quiet', '--initial-branch', 'main', origin]);
  await commit('price.txt', '5');
  execFileSync('git', ['clone', '--quiet', origin, clone]);
  manual = await readFile(path.join(ROOT, 'docs', 'guides', 'github.md'), 'utf8');
  const [, config = ''] = /```yaml\n( *page: .*?)```/s.exec(manual) ?? [];
  const local = config.replace('/srv/shop', clone).replace('examples/pull-request/', '');
  // The example, with a second in place of the day that approvers have by default.
  const pipeline = (await readFile(path.join(EXAMPLE, 'pipeline.yaml'), 'utf8'))
    .replace('[node, review.mjs]', JSON.stringify(['node', path.join(EXAMPLE, 'review.mjs')]))
    .replace('    approval:\n', '$&      timeoutSeconds: 1\n');
  world = await startGithubWorld({ 'mandate.yaml': local, 'pipeline.yaml': pipeline });
});
afterAll(async () => {
  await world.close();
  await rm(folder, { recursive: true, force: true });
});

const git = (...args: string[]): string =>
  execFileSync('git', ['-C', origin, '-c', 'user.name=ben', '-c', 'user.email=ben@localhost', ...args], {
    encoding: 'utf8',
  }).trim();

async function commit(file: string, text: string): Promise<string> {
  await mkdir(path.dirname(path.join(origin, file)), { recursive: true });
  await writeFile(path.join(origin, file), text);
  git('add', '.');
  git('commit', '--quiet', '--message', `Change ${file}`);
  return git('rev-parse', 'HEAD');
}

/** Opens a pull request, after whose branch began `main` has moved on. Returns its run. */
async function openPullRequest(file: string): Promise<string> {
  git('checkout', '--quiet', '--detach', 'main');
  const head = await commit(file, '6');
  git('update-ref', 'refs/pull/7/head', head);
  git('checkout', '--quiet', 'main');
  const base = await commit('notes.txt', file);
  const { answer } = await world.deliver(pullRequestEvent({ base, head, number: 7 }));
  return answer.runs[0] ?? '';
}

const statesOf = (runId: string): string[] =>
  world.github.statuses.filter(({ target_url: link }) => link.endsWith(runId)).map(({ state }) => state);

it('reviews a pull request, waits for a person beyond the deadline, and unblocks the merge', async () => {
  const runId = await openPullRequest('price.txt');
  const requestId = await world.requestOf(runId);
  await until('the first status', () => statesOf(runId).length === 1);
  await until('the deadline', async () => (await world.library.request(requestId)).status !== 'pending');
  expect(statesOf(runId)).toEqual(['pending']);

  await castVote(world.library, requestId, { by: 'ana', verdict: 'approve' });

  await until('the last status', () => statesOf(runId).length === 2);
  expect(statesOf(runId)).toEqual(['pending', 'success']);
  expect(world.github.statuses[0]?.context).toBe('mandate/pull-request');
});

it('lets the owner not approve her own pull request, and says why', async () => {
  const { status, answer } = await world.deliver(pullRequestEvent({ author: 'ana' }));

  expect(status).toBe(422);
  expect(answer.error).toContain('does not count as an approver');
});

it('asks about a pull request that changes a workflow, and shows the objection', async () => {
  const runId = await openPullRequest('.github/workflows/größe.yaml');
  const requestId = await world.requestOf(runId);

  expect((await world.library.request(requestId)).risk).toContain('reject: changes .github/workflows/größe.yaml');
  await castVote(world.library, requestId, { by: 'ana', verdict: 'reject', reason: 'It prints the secrets.' });
  await until('the last status', () => statesOf(runId).includes('failure'));
});

it("reviews a private repository in the manual's clone", async () => {
  const host = await serveGit({ root: folder, env: process.env, login: 'x-access-token:secret', isPrivate: true });
  const [command = ''] = /git clone "https:.*/.exec(manual) ?? [];
  const local = command
    .replace('https', 'http')
    .replace('github.com/acme/shop', `${host}/origin`)
    .replaceAll('/srv/shop', clone);
  await rm(clone, { recursive: true });
  const env = { PATH: process.env['PATH'], HOME: folder, READ_TOKEN: 'secret' };
  await promisify(execFile)('sh', ['-c', local], { env });

  const requestId = await world.requestOf(await openPullRequest('tax.txt'));

  expect((await world.library.request(requestId)).risk).toContain('approve');
});
