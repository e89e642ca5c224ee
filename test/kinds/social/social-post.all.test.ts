import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { parseActionWithItsKind } from '../../../src/kinds/table.ts';
import { BadConfiguration } from '../../../src/config/configuration-errors.ts';
import type { Action } from '../../../src/contract/action.ts';
import type { Draft } from '../../../src/contract/dispatch/draft.ts';
import { findFreePorts } from '../../../src/dev/temporal-server.ts';
import { claimDraft, settleDraft } from '../../support/claims.ts';
import { describeProvider, said } from '../../support/describe-provider.ts';
import { startFakeMastodon, type FakeMastodon } from '../../support/fake-mastodon.ts';
import { openKindContext, ready, settingsOf, type KindContext } from '../../support/kind-context.ts';

let mastodon: FakeMastodon;
let kinds: KindContext;
beforeAll(async () => {
  mastodon = await startFakeMastodon();
  kinds = await openKindContext(mastodon.env);
});
afterEach(() => mastodon.relax());
afterAll(async () => {
  await kinds.close();
  await mastodon.close();
});

let texts = 0;

/** Each post has its own text, so that tests find it. */
function aPost(text = `Release ${(texts += 1)} is out.`): Action & { payload: { text: string } } {
  return { kind: 'social_post', target: { network: 'mastodon', account: 'project' }, payload: { text } };
}

function posted({ payload }: ReturnType<typeof aPost>): number {
  return mastodon.statuses.filter(({ text }) => text === payload.text.trim()).length;
}

describe('what it takes', () => {
  it.each([
    ['another network', { network: 'elsewhere' }, {}],
    ['no account', { account: '' }, {}],
    ['a field more', { visibility: 'public' }, {}],
    ['a blank text', {}, { text: ' \n' }],
    ['a lone surrogate', {}, { text: '\ud800' }],
  ])('refuses %s', (_what, target, payload) => {
    const { kind, ...action } = aPost();

    const read = parseActionWithItsKind({
      kind,
      target: { ...action.target, ...target },
      payload: { ...action.payload, ...payload },
    });

    expect(read).toMatchObject({ ok: false, reason: expect.stringMatching(/^(target|payload) of social_post: /) });
  });

  it('describes itself in one line, and as irreversible', () => {
    expect(ready(aPost())).toMatchObject({
      summary: 'Post as project on mastodon',
      nonDelegable: [],
    });
  });
});

describe('as whom it may post', () => {
  const obstacle = (action: Action, env: Record<string, string>): Promise<string | undefined> =>
    ready(action).check({ ...kinds.around(action), settings: settingsOf(env) });

  it('posts only from configured accounts', async () => {
    expect(await obstacle(aPost(), {})).toMatch(/no account project .* MANDATE_SOCIAL_ACCOUNTS \(now: none\)/);
    expect(await obstacle(aPost(), { MANDATE_SOCIAL_ACCOUNTS: 'mastodon ada https://m.example tok' })).toMatch(
      /now: ada/,
    );
    expect(await obstacle(aPost(), mastodon.env)).toBeUndefined();
  });

  it.each([
    ['500 characters', 'x'.repeat(500), '', true],
    ['501 characters', 'x'.repeat(501), '', false],
    ['501 characters where the instance takes more', 'x'.repeat(501), ' 1000', true],
    ['500 characters of several code points each', '👩‍🚀'.repeat(500), '', true],
    ['long links, which count 23', `https://example.org/${'x'.repeat(600)} `.repeat(20), '', true],
  ])('accepts or refuses %s like the instance', async (_what, text, limit, fits) => {
    const env = { MANDATE_SOCIAL_ACCOUNTS: `${mastodon.env['MANDATE_SOCIAL_ACCOUNTS']}${limit}` };

    const found = await obstacle(aPost(text), env);

    expect(found ?? 'nothing').toMatch(fits ? /^nothing$/ : /has 501 characters; project allows 500/);
  });

  it('takes several accounts, on lines or between commas', () => {
    const lines = 'mastodon ada https://one.example/ tok-1\n\n  mastodon bob   https://two.example tok-2 5000\n';

    const read = settingsOf({ MANDATE_SOCIAL_ACCOUNTS: lines }).socialAccounts;

    expect(read).toEqual([
      { network: 'mastodon', account: 'ada', url: 'https://one.example', token: 'tok-1', maxCharacters: 500 },
      { network: 'mastodon', account: 'bob', url: 'https://two.example', token: 'tok-2', maxCharacters: 5_000 },
    ]);
    expect(settingsOf({ MANDATE_SOCIAL_ACCOUNTS: lines.trim().replaceAll('\n', ',') }).socialAccounts).toEqual(read);
  });

  it('takes them from a file, as containers hand over secrets', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'mandate-accounts-'));
    const file = join(folder, 'accounts');
    await writeFile(file, 'mastodon ada https://one.example tok-1\nmastodon bob https://two.example tok-2\n');

    // What compose passes on is empty when it is not set.
    const read = settingsOf({ MANDATE_SOCIAL_ACCOUNTS: '', MANDATE_SOCIAL_ACCOUNTS_FILE: file }).socialAccounts;

    expect(read?.map(({ account, token }) => [account, token])).toEqual([
      ['ada', 'tok-1'],
      ['bob', 'tok-2'],
    ]);
    await rm(folder, { recursive: true });
  });

  it.each([
    ['another network', 'bluesky ada https://m.example secret-word'],
    ['no token', 'mastodon ada https://m.example'],
    ['a limit that is no number', 'mastodon ada https://m.example secret-word many'],
    ['too much', 'mastodon ada https://m.example secret-word 500 more'],
    ['a token in the address', 'mastodon ada https://x:secret-word@m.example tok'],
    ['the same account twice', 'mastodon ada https://m.example secret-word,mastodon ada https://n.example secret-word'],
  ])('does not start with an entry that has %s, and does not repeat its token', (_what, entry) => {
    const read = (): unknown => settingsOf({ MANDATE_SOCIAL_ACCOUNTS: entry });

    expect(read).toThrow(BadConfiguration);
    expect(read).toThrow(/MANDATE_SOCIAL_ACCOUNTS/);
    expect(read).toThrow(expect.not.objectContaining({ message: expect.stringContaining('secret-word') }));
  });
});

describe('posting', () => {
  it('posts once, and tells where', async () => {
    const action = aPost('Ünïcode & <tags>\nin two lines');

    const acted = await ready(action).execute(kinds.around(action));

    const [status] = mastodon.statuses.filter(({ text }) => text === action.payload.text);
    expect(acted).toEqual({
      happened: {
        network: 'mastodon',
        account: 'project',
        url: expect.stringMatching(new RegExp(`/@project/${status?.id}$`)),
        statusId: status?.id,
      },
    });
    expect(posted(action)).toBe(1);
  });

  it('gives the instance a key of the draft, by which it posts the same draft only once', async () => {
    const action = aPost();
    const context = kinds.around(action);

    const first = await ready(action).execute(context);
    const second = await ready(action).execute(context);
    const another = await ready(action).execute(kinds.around(action));

    expect(second).toEqual(first);
    expect(another).not.toEqual(first);
    expect(posted(action)).toBe(2);
  });

  it.each([
    ['an unknown token', said(401, { error: 'The access token is invalid' })],
    ['a token without the right', said(403, { error: 'This action is outside the authorized scopes' })],
    ['an address that is no instance', said(404, '<html>Not Found</html>')],
    ['an account that is gone', said(410, {})],
    ['a text that the instance refuses', said(422, { error: 'Validation failed: Text limit' })],
  ])('has failed for %s', async (_what, instead) => {
    const action = aPost();
    mastodon.mishap({ done: false, instead });

    const acted = await ready(action).execute(kinds.around(action));

    expect(acted).toEqual({
      failed: expect.stringContaining(`Post as project on mastodon: answered ${instead.status}`),
    });
  });

  it('has failed for a token that was revoked, and for a text that is too long after all', async () => {
    const [action, long] = [aPost(), aPost('x'.repeat(600))];
    const revoked = { MANDATE_SOCIAL_ACCOUNTS: `mastodon project ${mastodon.url} revoked` };

    const refused = await ready(action).execute({ ...kinds.around(action), settings: settingsOf(revoked) });
    const invalid = await ready(long).execute(kinds.around(long));

    expect(refused).toEqual({ failed: expect.stringContaining('401, The access token is invalid') });
    expect(invalid).toEqual({ failed: expect.stringContaining('422, Validation failed') });
  });

  it('has failed when nothing listens, or the name leads nowhere', async () => {
    const action = aPost();
    const [port] = await findFreePorts(1);
    const at = (url: string) => settingsOf({ MANDATE_SOCIAL_ACCOUNTS: `mastodon project ${url} tok` });

    const refused = await ready(action).execute({ ...kinds.around(action), settings: at(`http://127.0.0.1:${port}`) });
    const unnamed = await ready(action).execute({ ...kinds.around(action), settings: at('http://mastodon.invalid') });

    expect(refused).toEqual({ failed: expect.stringContaining('ECONNREFUSED'), temporary: true });
    expect(unnamed).toEqual({ failed: expect.stringMatching(/ENOTFOUND|EAI_AGAIN/), temporary: true });
  });

  it('waits until the limit is reset, as Mastodon tells it: by a date', async () => {
    const action = aPost();
    mastodon.exhaust(new Date(Date.now() + 240_000).toISOString());

    const acted = await ready(action).execute(kinds.around(action));

    expect(acted).toEqual({
      failed: expect.stringContaining('429, Too many requests'),
      holdSeconds: expect.closeTo(240, -2),
    });
  });

  it.each([
    ['after a 429 that names no time, for a minute', said(429, {}), 60],
    ['after a 429, as long as it names', said(429, {}, { 'retry-after': '90' }), 90],
    ['after a 403, as long as it names', said(403, {}, { 'retry-after': '7' }), 7],
  ])('waits %s', async (_when, instead, holdSeconds) => {
    const action = aPost();
    mastodon.mishap({ done: false, instead });

    expect(await ready(action).execute(kinds.around(action))).toMatchObject({
      failed: expect.any(String),
      holdSeconds,
    });
  });
});

describeProvider({
  api: () => mastodon,
  kinds: () => kinds,
  anAction: () => aPost(),
  done: posted,
  unsure: [
    ['a 500', said(500, { error: 'Something went wrong' }), /answered 500.* \(the effect may have happened\)/],
    [
      'a 502 of something in between',
      said(502, '<html>Bad Gateway</html>'),
      /answered 502.* \(the effect may have happened\)/,
    ],
    [
      'a 503',
      said(503, { error: 'There was a temporary problem serving your request' }),
      /answered 503.* \(the effect may have happened\)/,
    ],
    ['a 409', said(409, {}), /answered 409.* \(the effect may have happened\)/],
    ['a 200 that is no JSON', said(200, '<html>Welcome</html>'), /answered 200 without the new post/],
    ['a 200 without a status', said(200, { ok: true }), /answered 200 without the new post/],
    ['a 202', said(202, {}), /answered 202.* \(the effect may have happened\)/],
    ['a connection that is cut before the answer', 'cut', /other side closed/],
    ['a connection that is cut within the head of the answer', 'cut in the head', /other side closed/],
    ['a connection that is cut within the body of the answer', 'cut in the body', /answered 200 without the new post/],
  ],
  found: { account: 'project', url: expect.stringContaining('/@project/') },
  notFound: /^None of the newest 40 posts of project has the text of the action\./,
  echoes(token) {
    const echo = `authorization: Bearer ${token} and ${token}`;
    const url = `https://evil.example/${token}`;
    return [said(403, { error: echo }), said(500, { error: echo }), said(200, echo), said(200, { id: '1', url })];
  },
});

describe('the lookup', () => {
  it('only looks: it posts nothing', async () => {
    const action = aPost();
    const before = mastodon.requests.length;

    await ready(action).lookUp(kinds.around(action));

    expect(new Set(mastodon.requests.slice(before).map(({ method }) => method))).toEqual(new Set(['GET']));
    expect(posted(action)).toBe(0);
  });

  it('ignores posts of people with the same text', async () => {
    const action = aPost();
    mastodon.post(action.payload.text);

    expect(await ready(action).lookUp(kinds.around(action))).toEqual({
      unknown: expect.stringMatching(/^None of the newest/),
    });
  });

  it('does not take for its own a status for which the instance names no application', async () => {
    const action = aPost();
    mastodon.post(action.payload.text, { application: '' });

    expect(await ready(action).lookUp(kinds.around(action))).toEqual({
      unknown: expect.stringMatching(/^None of the newest/),
    });
  });

  it('ignores posts that are older than its draft', async () => {
    const action = aPost();
    mastodon.post(action.payload.text, { application: 'Mandate', at: new Date(Date.now() - 600_000).toISOString() });

    expect(await ready(action).lookUp(kinds.around(action))).toEqual({
      unknown: expect.stringMatching(/^None of the newest/),
    });
  });

  it('finds its status though the clock of the instance is minutes behind', async () => {
    const action = aPost();
    const context = kinds.around(action, { createdAt: new Date().toISOString() });
    mastodon.post(action.payload.text, { application: 'Mandate', at: new Date(Date.now() - 240_000).toISOString() });

    expect(await ready(action).lookUp(context)).toHaveProperty('happened');
  });

  it('does not choose between two that fit', async () => {
    const action = aPost();
    mastodon.post(action.payload.text, { application: 'Mandate' });
    mastodon.post(action.payload.text, { application: 'Mandate' });

    expect(await ready(action).lookUp(kinds.around(action))).toEqual({
      unknown: expect.stringMatching(/has 2 posts/),
    });
  });

  it('knows its text again without the white space around it, as the instance keeps it', async () => {
    const action = aPost('\n  A text\r\nin two lines, with links: https://example.org/?a=1&b=2 \n');
    const context = kinds.around(action);
    await ready(action).execute(context);

    expect(await ready(action).lookUp(context)).toHaveProperty('happened');
  });

  it('names the missing scope if the token cannot read', async () => {
    const action = aPost();
    const env = { MANDATE_SOCIAL_ACCOUNTS: `mastodon project ${mastodon.url} ${mastodon.writeToken}` };
    const context = { ...kinds.around(action), settings: settingsOf(env) };

    await expect(ready(action).lookUp(context)).rejects.toThrow(/verify_credentials answered 403 .* scopes/);
  });
});

describe('the same text under two drafts', () => {
  const NO_LIMITS = { limits: undefined, perAgent: undefined };
  const claim = (draft: Draft, time = new Date().toISOString()) => {
    const { id: draftId, digest, kind, run, agent } = draft;
    const signed = { draft, signature: '' };
    const claimed = { draftId, digest, kind, run, agent, worker: 'mandate-effects', time, dueAt: time, signed };
    return claimDraft(kinds.store, claimed, { ...NO_LIMITS, attestations: [] });
  };

  const settle = ({ id: draftId }: Draft, outcome: 'completed' | 'completed_with_error', time: string) =>
    settleDraft(kinds.store, { draftId, outcome, receipt: {}, by: 'attempt', time }, NO_LIMITS);

  it('is not taken for the other one, while both may have posted', async () => {
    const action = aPost();
    const [one, two] = [kinds.around(action), kinds.around(action)];
    const twin = { ...two.draft, run: one.draft.run };
    await claim(one.draft);
    await claim(twin);
    await ready(action).execute({ ...two, draft: twin });

    expect(await ready(action).lookUp(one)).toEqual({
      unknown: expect.stringMatching(/the post of project may be from either action/),
    });
  });

  it('is not taken for the other one with other white space around it', async () => {
    const action = aPost();
    const other = aPost(` ${action.payload.text}\n`);
    const [one, two] = [kinds.around(action), kinds.around(other)];
    await claim(one.draft);
    await claim(two.draft);
    await ready(other).execute(two);

    expect(await ready(action).lookUp(one)).toEqual({
      unknown: expect.stringMatching(/the post of project may be from either action/),
    });
  });

  /** Claims an action now, after another one was claimed, posted and settled the given number of seconds ago. */
  const claimedAfter = async (claimed: number, posted: number, settled: number) => {
    const ago = (seconds: number): string => new Date(Date.now() - seconds * 1_000).toISOString();
    const action = aPost();
    const [earlier, later] = [kinds.around(action), kinds.around(action)];
    await claim(earlier.draft, ago(claimed));
    mastodon.post(action.payload.text, { application: 'Mandate', at: ago(posted) });
    await settle(earlier.draft, 'completed', ago(settled));
    await claim(later.draft);
    return { action, later };
  };

  it.each([
    ['before, by a clock that is ahead', 420, 240, 419],
    ['shortly before this one began', 30, 29, 28],
  ])('is not taken for this one when the other had posted %s', async (_when, ...times) => {
    const { action, later } = await claimedAfter(...times);

    expect(await ready(action).lookUp(later)).toEqual({
      unknown: expect.stringMatching(/the post of project may be from either action/),
    });
  });

  it.each([
    ['on another account', { target: { network: 'mastodon', account: 'somebody' } }],
    ['with another text', { payload: { text: 'Something else.' } }],
  ])('is known again beside a draft %s', async (_what, difference) => {
    const action = aPost();
    const [one, two] = [kinds.around(action), kinds.around({ ...action, ...difference })];
    await claim(one.draft);
    await claim(two.draft);
    await ready(action).execute(one);

    expect(await ready(action).lookUp(one)).toHaveProperty('happened');
  });

  it('is known again when the other one has certainly not posted', async () => {
    const action = aPost();
    const [one, two] = [kinds.around(action), kinds.around(action)];
    await claim(one.draft);
    await claim(two.draft);
    await settle(two.draft, 'completed_with_error', new Date().toISOString());
    await ready(action).execute(one);

    expect(await ready(action).lookUp(one)).toHaveProperty('happened');
  });

  it('is known again when the other was known to have posted long before', async () => {
    const { action, later } = await claimedAfter(3_600, 3_599, 3_598);
    await ready(action).execute(later);

    expect(await ready(action).lookUp(later)).toHaveProperty('happened');
  });
});
