import { randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Events } from '../../src/contract/github-events.ts';
import { createApp } from '../../src/server/app.tsx';
import { createIncomingOptions } from '../../src/server/incoming.ts';
import { aSha, NO_SHA, pullRequestEvent, pushEvent } from '../support/github-events.ts';
import { startGithubWorld, type GithubWorld } from '../support/github-world.ts';
import { until } from '../support/until.ts';

const GATE = `stages: [{ kind: gate, name: accept, approval: { title: 'Merge?', approvers: [{ id: ana }] } }]`;
const FILES = {
  'review.yaml': `name: review
inputs: { number: { type: number }, text: { type: string }, milestone: { type: string } }
${GATE}`,
  'deploy.yaml': `name: deploy\n${GATE}`,
  'mandate.yaml': `
events:
  github:
    - on: [pull_request.opened, pull_request.reopened, pull_request.synchronize]
      repos: [acme/*]
      run: review.yaml
      inputs:
        number: '{{event.number}}'
        text: '{{event.pull_request.title}}|{{event.pull_request.body}}'
        milestone: '{{event.pull_request.milestone.title}}'
    - { on: push, repos: [acme/shop], branches: [fix/*], run: deploy.yaml }
    - { on: push, repos: [acme/shop], branches: [main], cancelOutdated: false, run: deploy.yaml }
`,
};

let world: GithubWorld;
beforeAll(async () => {
  world = await startGithubWorld(FILES);
});
afterAll(async () => world.close());

const shows = (sha: string, state: string): Promise<boolean> =>
  until(`the status ${state}`, () => world.github.statesOf(sha).at(-1) === state);

async function decide(requestId: string, verdict: 'approve' | 'reject' = 'approve'): Promise<void> {
  const answer = await world.library.decide(requestId, { by: 'ana', verdict, reason: 'I read it.' });
  expect(answer.outcome).toBe('accepted');
}

/** Returns after the workers have looked for due work again, and done it. */
async function settle(): Promise<void> {
  const head = aSha();
  await world.deliver(pullRequestEvent({ head }));
  await shows(head, 'pending');
}

describe('an event', () => {
  it('starts one run, however often it is delivered, and is reported as a commit status', async () => {
    const [id, head] = [randomUUID(), aSha()];
    const runId = `github-${id}`;
    const event = pullRequestEvent({ head });

    expect(await world.deliver(event, { id })).toMatchObject({ status: 202, answer: { runs: [runId] } });
    await shows(head, 'pending');
    expect(await world.deliver(event, { id })).toMatchObject({ status: 202, answer: { runs: [runId] } });
    await decide(await world.requestOf(runId));

    await shows(head, 'success');
    const status = { sha: head, context: 'mandate/review', target_url: `https://mandate.example/runs/${runId}` };
    expect(world.github.statuses).toMatchObject([
      { ...status, state: 'pending' },
      { ...status, state: 'success' },
    ]);
    expect((await world.library.runs()).map((run) => run.runId)).toEqual([runId]);
  });

  it.each([false, true])('fills in the inputs, with empty texts for null (form: %s)', async (isForm) => {
    const event = pullRequestEvent();
    const { runId } = await world.open(event, { isForm });

    expect((await world.workers.store.runs.get(runId))?.request.inputs).toEqual({
      number: (event as { number: number }).number,
      text: 'Change the price + tax, 100% & more: 5 €|',
      milestone: '',
    });
  });

  it.each<[what: string, event: object, type: string, filter: string, reason: string]>([
    ['a stranger', pullRequestEvent({ association: 'NONE' }), 'pull_request', 'from', 'NONE'],
    ['another repository', pullRequestEvent({ repo: 'other/shop' }), 'pull_request', 'repos', 'other/shop'],
    ['another action', pullRequestEvent({ action: 'labeled' }), 'pull_request', 'on', 'pull_request.labeled'],
    ['a deleted branch', pushEvent('refs/heads/fix/a', { after: NO_SHA }), 'push', 'event', 'deleted'],
    ['an event without a repository', { action: 'member_added' }, 'organization', 'on', 'organization'],
    ['a ping', { zen: 'Keep it logically awesome.', hook_id: 1 }, 'ping', 'event', 'ping'],
  ])('starts nothing for %s, and says why in the answer and the log', async (_what, event, type, filter, reason) => {
    const id = randomUUID();
    const { status, answer } = await world.deliver(event, { type, id });

    expect([200, 202]).toContain(status);
    expect(answer.runs).toEqual([]);
    expect(answer.skipped).toContainEqual(expect.objectContaining({ filter, reason: expect.stringContaining(reason) }));
    expect(world.logged.find(({ delivery }) => delivery === id)?.message).toMatch(new RegExp(`${filter}: .*${reason}`));
  });

  it.each<[what: string, event: object, secret: object, status: number, cause: string]>([
    ['a wrong signature', pullRequestEvent(), { secret: 'another' }, 401, 'MANDATE_GITHUB_EVENTS_SECRET'],
    ['an incomplete event', { ...pullRequestEvent(), sender: undefined }, {}, 400, 'sender'],
    ['a value that the event lacks', { ...pullRequestEvent(), number: undefined }, {}, 422, 'event.number'],
  ])('fails for %s', async (_what, event, secret, status, cause) => {
    const error = expect.stringContaining(cause);

    expect(await world.deliver(event, secret)).toMatchObject({ status, answer: { runs: [], error } });
    expect(world.logged.at(-1)).toMatchObject({ error });
  });
});

describe('a commit status', () => {
  it('ends as success if GitHub fails while the run ends', async () => {
    await settle();
    const head = aSha();
    world.github.mishap({ done: false, instead: { status: 502, body: 'Bad Gateway' } });
    world.github.mishap({ done: true, instead: 'cut' });
    const { requestId } = await world.open(pullRequestEvent({ head }));
    await until('the first attempt', () => world.github.countRequests(head) > 0);

    await decide(requestId);

    await until('an answered success', () => world.github.countRequests(head) > 2);
    await shows(head, 'success');
    await settle();
    expect(world.github.statesOf(head).at(-1)).toBe('success');
  });

  it('costs no activity and no request while the run waits', async () => {
    const head = aSha();
    await world.open(pullRequestEvent({ head }));
    const activity = world.workers.client.activity.getHandle(`commit/acme/shop/${head}/mandate/review`);
    await shows(head, 'pending');
    await activity.result();
    const { activityRunId } = await activity.describe();

    await settle();

    expect(await activity.describe()).toMatchObject({ activityRunId, attempt: 1, status: 'COMPLETED' });
    expect(world.github.countRequests(head)).toBe(1);
  });

  it('is sent again after a rate limit', async () => {
    const head = aSha();
    const body = { message: 'You have exceeded a secondary rate limit.' };
    world.github.mishap({ done: false, instead: { status: 403, headers: { 'retry-after': '1' }, body } });

    await world.deliver(pullRequestEvent({ head }));

    await shows(head, 'pending');
    expect(world.github.countRequests(head)).toBe(2);
  });

  it.each<[how: string, status: number]>([
    ['a redelivery', 422],
    ['a restart', 403],
  ])('is given up after a refusal, until %s', async (how, status) => {
    const [id, head] = [randomUUID(), aSha()];
    const event = pullRequestEvent({ head });
    world.github.mishap({ done: false, instead: { status, body: { message: 'Refused' } } });
    await world.deliver(event, { id });
    const { refusal } = await until('the refusal', async () => (await world.workers.store.githubRuns.listRefused())[0]);
    await settle();

    expect(refusal).toContain(`${status} Refused`);
    expect(world.github.countRequests(head)).toBe(1);

    if (how === 'a redelivery') await world.deliver(event, { id });
    else await world.workers.rest(['worker']).then(() => world.workers.work(['worker']));
    await shows(head, 'pending');
  });

  it('follows a run that is started again from a stage', async () => {
    const head = aSha();
    const first = await world.open(pullRequestEvent({ head }));
    await world.workers.client.workflow.getHandle(`run/${first.runId}`).cancel();
    await shows(head, 'error');

    const { runId } = await world.library.start({ of: first.runId, from: 'accept', requester: 'olga' });
    await shows(head, 'pending');
    await decide(await world.requestOf(runId));

    await shows(head, 'success');
    expect(world.github.statuses.at(-1)?.target_url).toContain(runId);
  });

  it('follows the newest of two runs for one commit', async () => {
    const head = aSha();
    const older = await world.open(pullRequestEvent({ head }));
    const newer = await world.open(pullRequestEvent({ head }));
    await decide(newer.requestId, 'reject');
    await shows(head, 'failure');

    await decide(older.requestId);
    await world.library.result(older.runId);
    await settle();

    expect(world.github.statesOf(head).at(-1)).toBe('failure');
  });

  it('follows the open pull request if another one with the same commit is closed', async () => {
    const head = aSha();
    const open = await world.open(pullRequestEvent({ head }));
    const closed = await world.open(pullRequestEvent({ number: 81, head }));
    await world.deliver(pullRequestEvent({ number: 81, action: 'closed', head, second: 9 }));
    await world.library.result(closed.runId);
    await decide(open.requestId);
    await world.library.result(open.runId);
    await settle();

    expect(world.github.statesOf(head).at(-1)).toBe('success');
  });

  it('is completed for a run that waits during the upgrade', async () => {
    const sha = aSha();
    const stages = [{ kind: 'gate' as const, name: 'accept', approval: { approvers: [{ id: 'ana' }] } }];
    const { runId } = await world.library.start({ pipeline: { name: 'old', stages }, requester: 'github:octocat' });
    const requestId = await world.requestOf(runId);
    const link = `https://mandate.example/runs/${runId}`;
    await world.workers.client.activity.execute('reportCommit', {
      id: `commit/${runId}/end`,
      args: [{ runId, repo: 'acme/shop', sha, context: 'mandate/old', link, moment: 'end' }],
      taskQueue: 'mandate',
      startToCloseTimeout: '1 minute',
    });

    await decide(requestId);

    await shows(sha, 'success');
    expect(world.github.statuses.at(-1)).toMatchObject({ context: 'mandate/old', target_url: link });
  });
});

describe('a request', () => {
  it('names its commit, and ends with a newer commit and with its pull request', async () => {
    const [number, before, head] = [41, aSha(), aSha()];
    const first = await world.open(pullRequestEvent({ number, head: before }));
    const second = await world.open(pullRequestEvent({ number, action: 'synchronize', before, head, second: 5 }));

    expect((await world.library.result(first.runId)).status).toBe('cancelled');
    expect(await world.library.request(first.requestId)).toMatchObject({ status: 'cancelled' });
    expect(await world.library.request(second.requestId)).toMatchObject({
      status: 'pending',
      title: `Merge? (commit ${head.slice(0, 7)})`,
    });

    await world.deliver(pullRequestEvent({ number, action: 'closed', head, second: 9 }));

    expect((await world.library.result(second.runId)).status).toBe('cancelled');
    const [cancelled] = await world.workers.store.ledger.listEntries({ run: second.runId, type: 'run.cancelled' });
    expect(cancelled?.body['reason']).toContain('acme/shop#41 was closed');
    await shows(head, 'error');

    const third = await world.open(pullRequestEvent({ number, action: 'reopened', head, second: 12 }));
    await decide(third.requestId);
    await shows(head, 'success');
  });

  it('stays open if a newer commit starts no run', async () => {
    const [ref, before] = ['refs/heads/fix/deployed', aSha()];
    const { runId } = await world.open(pushEvent(ref, { after: before }), { type: 'push' });
    await world.deliver(pushEvent(ref, { before, sender: { login: 'github-actions[bot]' } }), { type: 'push' });

    expect(await world.workers.store.githubRuns.get(runId)).toMatchObject({ cancelReason: null });
  });

  it('stays open if the event of an earlier commit arrives late', async () => {
    const [number, before] = [42, aSha()];
    const { requestId } = await world.open(pullRequestEvent({ number, action: 'synchronize', before, second: 5 }));

    const { answer } = await world.deliver(pullRequestEvent({ number, head: before }));
    await settle();

    expect(answer.runs).toEqual([]);
    expect(answer.skipped).toContainEqual(expect.objectContaining({ filter: 'cancelOutdated' }));
    expect((await world.library.request(requestId)).status).toBe('pending');
  });

  it('ends with its branch, unless the rule keeps outdated runs', async () => {
    const type = 'push';
    const kept = await world.open(pushEvent('refs/heads/main'), { type });
    const { runId } = await world.open(pushEvent('refs/heads/fix/b'), { type });

    await world.deliver(pushEvent('refs/heads/main', {}, 5), { type });
    await world.deliver(pushEvent('refs/heads/fix/b', { after: NO_SHA }, 5), { type });

    expect((await world.library.result(runId)).status).toBe('cancelled');
    expect((await world.library.request(kept.requestId)).status).toBe('pending');
  });
});

describe('the server', () => {
  async function configure(rule: object, githubSecret?: string): ReturnType<typeof createIncomingOptions> {
    const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-rule-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const run = path.join(folder, 'review.yaml');
    await writeFile(run, `name: review\ninputs: { sha: { type: string } }\n${GATE}`);
    const events = { ...Events.parse({ github: [{ on: 'push', repos: ['acme/shop'], run, ...rule }] }), githubSecret };
    return createIncomingOptions({ ...world.workers.config, events }, { ...world.workers, mandate: world.library });
  }

  it.each<[what: string, rule: object, cause: string]>([
    ['a missing pipeline file', { run: 'missing.yaml' }, 'missing.yaml: file not found'],
    ['a missing input', {}, 'inputs.sha'],
    ['an unknown input', { inputs: { sha: 'a', shaa: 'b' } }, 'inputs.shaa'],
    ['an unknown name in a template', { inputs: { sha: '{{events.after}}' } }, '{{events.after}}'],
  ])('does not start with %s', async (_what, rule, cause) => {
    await expect(configure(rule, 'a secret of this test')).rejects.toMatchObject({
      name: 'BadConfiguration',
      message: expect.stringContaining(cause),
    });
  });

  it('refuses events with the cause while it has no secret', async () => {
    const options = {
      store: world.workers.store,
      mandate: world.library,
      cancelStandingApproval: async () => undefined,
      operators: undefined,
      log: () => undefined,
      ...(await configure({})),
    };

    const response = await createApp(options).request('/events/github', {
      method: 'POST',
      body: '{}',
    });

    expect(response.status).toBe(503);
    expect(await response.text()).toContain('MANDATE_GITHUB_EVENTS_SECRET');
  });
});
