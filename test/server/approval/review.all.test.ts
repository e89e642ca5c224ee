import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { CART_DIFF, RecordedStage } from '../../support/review.ts';

const textOf = (page: string): string => page.replaceAll(/<[^>]*>/g, '');

describeOnEachDatabase('the review of a change on the page', (fresh) => {
  async function openReview({
    diff = CART_DIFF,
    isSandboxed = true,
    hasRounds = true,
    isProposed = true,
    checks = [] as JsonObject[],
  } = {}) {
    const folder = mkdtempSync(path.join(tmpdir(), 'mandate-review-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const store = await openFresh(fresh);
    const stage = await new RecordedStage(store, folder).start(hasRounds ? { maxRounds: 3 } : {});
    const world = new PageWorld(store, { artifacts: stage.artifacts });
    await world.people('ana');
    await stage.work();
    for (const check of checks) await stage.record('check.ran', { phase: 'VERIFY', detail: '', ...check });
    const { request, digest } = await stage.change(diff, isSandboxed);
    const id = await world.ask(request);
    if (isProposed) await stage.record('proposal.accepted', { draftId: id });
    const ana = await world.signIn('ana');
    const read = async (at = `/requests/${id}`): Promise<string> => (await world.get(at, ana)).text();
    const send = async (fields: Record<string, string>): Promise<number> => {
      const hidden = [...(await read()).matchAll(/type="hidden" name="(form|digest|decision)" value="([^"]*)"/g)];
      const form = Object.fromEntries(hidden.map(([, name = '', value = '']) => [name, value]));
      return (await world.send(`/requests/${id}`, { ...form, ...fields }, ana)).status;
    };
    return { stage, read, send, votes: () => world.votesOn(id), file: stage.artifacts.getArtifactPath(digest) };
  }

  it('shows checks, cost, denied calls and the summary before the diff', async () => {
    const page = await (await openReview()).read();

    expect(textOf(page)).toMatch(
      /npm test passed.*Before: npm test failed.*about \$0\.60.*git push origin main.*sum of floats.*2 files, \+2 -1.*Flagged: test/s,
    );
    expect(page).toMatch(/<h1>.{0,30}Round the total to cents<.*Push 9f2c41d7 to /s);
    expect(/<ins data-line="14">(.*?)<\/ins>/.exec(page)?.[1]?.replaceAll(/<[^>]*>/g, '')).toBe(
      '  return Math.round(sum * 100) / 100;',
    );
    expect(page).not.toContain('Not sandboxed');
  });

  it('shows a failed check by its name, and many passed ones in one row', async () => {
    const checks = ['lint', 'types', 'build', 'e2e'].map((name) => ({ name, passed: name !== 'e2e' }));
    const page = await (await openReview({ checks })).read();

    expect(textOf(page)).toMatch(/e2e failed.*4 checks passed.*npm test passed.*build passed/s);
  });

  it('links each file of the tree to its lines, whatever its name', async () => {
    const page = await (await openReview({ diff: CART_DIFF.replaceAll('src/', '<i>#?/a&b/') })).read();
    const links = [...page.matchAll(/<li data-path="([^"]*)"><a href="#([\w-]*)"/g)];

    expect(links).toHaveLength(2);
    for (const [, file, id] of links) expect(page).toContain(`<li id="${id}" data-path="${file}">`);
    expect(page).toContain('<span class="tree-name">&lt;i&gt;#?/a&amp;b</span>');
    expect(page).not.toContain('<i>');
  });

  it('says that the agent was not sandboxed', async () => {
    expect(await (await openReview({ isSandboxed: false })).read()).toContain('Not sandboxed');
  });

  it('keeps the evidence of its own round', async () => {
    const { stage, read } = await openReview();
    await stage.record('check.ran', { phase: 'VERIFY', name: 'lint', passed: true, detail: '' });
    await stage.record('agent.event', { event: 'usage', usd: 4, tokens: 1, calls: 1 });

    expect(textOf(await read())).toMatch(/about \$0\.60/);
    expect(textOf(await read())).not.toMatch(/lint passed/);
  });

  it('shows no evidence for a request that only names the stage', async () => {
    expect(await (await openReview({ isProposed: false })).read()).not.toMatch(/npm test|Request changes/);
  });

  it.each([
    ['changed', (file: string) => writeFileSync(file, CART_DIFF.replace('100) / 100', 'HARMLESS'))],
    ['missing', (file: string) => rmSync(file)],
  ])('accepts only a rejection if the diff is %s', async (_, damage) => {
    const { read, send, votes, file } = await openReview();
    damage(file);

    expect(await read()).not.toMatch(/value="approve"|HARMLESS/);
    expect(await send({ verdict: 'approve' })).toBe(409);
    expect(await send({ verdict: 'reject', reason: 'no diff' })).toBe(303);
    expect(await votes()).toMatchObject([{ verdict: 'reject' }]);
  });

  it('requests changes with a text, and shows that instead of a rejection', async () => {
    const { read, send, votes } = await openReview();

    expect(await read()).toContain('popovertarget="changes"');
    expect(await send({ changes: ' ' })).toBe(400);
    expect(await send({ changes: 'Test refunds' })).toBe(303);
    expect(await votes()).toMatchObject([{ verdict: 'reject', reason: 'Request changes: Test refunds' }]);
    expect(textOf(await read())).toMatch(/ana requested changes: “Test refunds”.*Changes requested by ana/s);
    expect(textOf(await read()).match(/.{0,40}rejected.{0,40}/gi)).toBeNull();
  });

  it('offers no changes for an agent without rounds', async () => {
    expect(await (await openReview({ hasRounds: false })).read()).not.toContain('Request changes');
  });

  it('shows markup and hidden characters in a diff as text', async () => {
    const page = await (await openReview({ diff: CART_DIFF.replace('Math', '<b>\u202E') })).read();

    expect(page).toContain('&lt;b&gt;<span class="hidden-character">U+202E</span>');
    expect(page).toContain('>hidden characters<');
  });

  it('shows each line of a long file on pages of its own', async () => {
    const lines = Array.from({ length: 7_000 }, (_, index) => `+line ${index + 1}\n`).join('');
    const diff = `diff --git a/big b/big\n--- /dev/null\n+++ b/big\n@@ -0,0 +1,7000 @@\n${lines}${CART_DIFF}`;
    const { read } = await openReview({ diff });
    const page = await read();
    const link = /href="([^"]*)">Show its lines/.exec(page)?.[1] ?? '';
    const first = await read(link);
    const second = await read(link + (/href="(\?from=\d+)"/.exec(first)?.[1] ?? ''));

    expect(page).toContain('<ins data-line="14">');
    expect(page).not.toContain('line 1<');
    expect((first + second).match(/<ins /g)).toHaveLength(7_000);
  });

  it('shows on the run what the agent is doing and has cost', async () => {
    const { stage, read } = await openReview();
    const other = await new RecordedStage(stage.store, '').start();
    await other.work();
    // A plan has fields of the agent's choice.
    await other.record('agent.event', { event: 'plan', plan: { event: 'usage' } });

    expect(textOf(await read(`/runs/${other.runId}`))).toMatch(
      /Cost: about \$0\.60.*Edit src\/cart\.js.*Round 2 of 3/s,
    );
    await other.run.end({ 'stages[0]': { status: 'completed' } });
    expect(textOf(await read(`/runs/${other.runId}/report`))).toContain('about $0.60, 48,210 tokens, 14 calls');
  });
});
