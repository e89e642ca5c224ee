import { writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { approved, postsOf, startDeliveryWorld } from '../../../support/delivery-world.ts';

const FIX = { 'cart.js': 'const total = 2;\n' };

it('pushes the work of a task after its approval, and opens one pull request', async () => {
  const world = await startDeliveryWorld({ token: 'GH_TOKEN' });
  const { change, deliver } = await world.work(FIX);

  const delivery = deliver();
  const { handle } = await world.requestOf('push-1');
  expect(world.tipOf(world.branch)).toBe('');
  await handle.signal('approve', 'ana');
  const result = await delivery;

  expect(result?.push).toMatchObject({ outcome: 'completed' });
  expect(world.tipOf(world.branch)).toBe(change.commit);
  expect(await deliver()).toEqual(result);
  expect(world.github.pulls).toMatchObject([{ head: world.branch, base: 'main' }]);
});

describe('nothing is pushed', () => {
  it('for an unverified or changed bundle, another remote or commit, or an existing branch', async () => {
    const world = await startDeliveryWorld();
    const unverified = await world.work(FIX, { isVerified: false });
    const refusal = (cause: RegExp) => ({ push: { outcome: 'rejected', reason: expect.stringMatching(cause) } });
    expect(await unverified.deliver()).toMatchObject(refusal(/checks .* have not passed/));

    const { change, bundle, deliver } = await world.work({ 'cart.js': '3\n' });
    expect(await unverified.deliver({ round: 2 })).toMatchObject(refusal(/not the latest work/));
    const elsewhere = { ...change, base: { ...change.base, remote: world.remote } };
    expect(await deliver({ round: 3, change: elsewhere })).toMatchObject(refusal(/may only push to/));
    expect(world.tipOf(world.branch)).toBe('');
    world.git(world.remote, 'branch', world.branch, 'main');
    expect(await deliver({ round: 4 })).toMatchObject(refusal(/branch .* exists.*mandate artifact sha256:/));
    writeFileSync(bundle.path, 'changed');
    expect(await deliver({ round: 5 })).toMatchObject(refusal(/was changed/));

    expect(world.tipOf(world.branch)).toBe(change.base.commit);
  });

  it('if approvers saw the diff of another commit', async () => {
    const world = await startDeliveryWorld({ token: 'GH_TOKEN' });
    const { diff } = await world.work(FIX);
    const { deliver } = await world.work({ 'cart.js': '3\n' });

    const result = await approved(world, deliver({ diff }));

    expect(result?.push).toMatchObject({ outcome: 'completed_with_error', reason: expect.stringContaining('diff') });
    expect(world.tipOf(world.branch)).toBe('');
    expect(world.github.requests).toEqual([]);
  });
});

it('refuses a pull request that no completed push names exactly', async () => {
  const world = await startDeliveryWorld({ token: 'GH_TOKEN' });
  const delivery = (await world.work(FIX)).deliver();
  const { question } = await world.requestOf('push-1');
  const { title, body } = question.approval.action.payload['pullRequest'] as { title: string; body: string };
  const propose = (id: string, base: string) => {
    const target = { repo: 'octo/site', head: world.branch, base };
    return world.propose({
      type: 'proposal',
      id,
      action: { kind: 'github_pull_request', target, payload: { title, body } },
    });
  };

  const early = await propose('early', 'main');
  await approved(world, delivery);
  const other = await propose('other', 'release');

  const refused = { outcome: 'verify_failed', reason: expect.stringContaining('No completed push') };
  expect([early, other]).toMatchObject([refused, refused]);
  expect(postsOf(world)).toBe(1);
});
