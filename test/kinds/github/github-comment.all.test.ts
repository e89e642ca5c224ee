import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { parseActionWithItsKind } from '../../../src/kinds/table.ts';
import { BadConfiguration } from '../../../src/config/configuration-errors.ts';
import type { Action } from '../../../src/contract/action.ts';
import { findFreePorts } from '../../../src/dev/temporal-server.ts';
import { describeProvider, said } from '../../support/describe-provider.ts';
import { startFakeGitHub, type FakeGitHub } from '../../support/fake-github.ts';
import { openKindContext, ready, settingsOf, type KindContext } from '../../support/kind-context.ts';

let github: FakeGitHub;
let kinds: KindContext;
beforeAll(async () => {
  github = await startFakeGitHub();
  kinds = await openKindContext(github.env);
});
afterEach(() => github.relax());
afterAll(async () => {
  await kinds.close();
  await github.close();
});

let bodies = 0;

/** Each comment has its own text, so that tests find it. */
function aComment(
  target: object = {},
  body = `Shipped, for the ${(bodies += 1)}th time.`,
): Action & { payload: { body: string } } {
  return { kind: 'github_comment', target: { repo: 'octo/site', issue: 1, ...target }, payload: { body } };
}

function posted({ payload }: ReturnType<typeof aComment>): number {
  return github.comments(1).filter(({ body }) => body.endsWith(`\n${payload.body}`)).length;
}

describe('what it takes', () => {
  it.each([
    ['a repository without its owner', { repo: 'site' }, {}],
    ['a name that leads to another folder', { repo: 'octo/..' }, {}],
    ['a longer path', { repo: 'octo/site/issues' }, {}],
    ['an issue below 1', { issue: 0 }, {}],
    ['a fraction of an issue', { issue: 1.5 }, {}],
    ['a field more', { comment: 1 }, {}],
    ['a blank body', {}, { body: ' \n\t' }],
    ['a body that leaves no room for the marker', {}, { body: 'x'.repeat(65_500) }],
    ['a marker of its own', {}, { body: 'Look: <!--mandate:draft:abc -->' }],
  ])('refuses %s', (_what, target, payload) => {
    const action = aComment(target);

    const read = parseActionWithItsKind({ ...action, payload: { ...action.payload, ...payload } });

    expect(read).toMatchObject({ ok: false, reason: expect.stringMatching(/^(target|payload) of github_comment: /) });
  });

  it('takes as much as GitHub does, with the marker in it', async () => {
    const action = aComment({}, 'x'.repeat(65_411));

    const acted = await ready(action).execute(kinds.around(action, { id: 'i'.repeat(100) }));

    expect(acted).toMatchObject({ happened: { url: expect.any(String) } });
    expect(github.comments(1).map(({ body }) => body.length)).toContain(65_536);
    expect(parseActionWithItsKind(aComment({}, 'x'.repeat(65_412)))).toMatchObject({ ok: false });
  });

  it('describes itself in one line, and as irreversible', () => {
    expect(ready(aComment())).toMatchObject({
      summary: 'Comment on octo/site#1',
      nonDelegable: [],
    });
  });
});

describe('where it may comment', () => {
  it.each([
    ['nowhere without a token', { MANDATE_GITHUB_TOKEN: '', MANDATE_GITHUB_REPOS: 'octo/site' }, /no GitHub token/],
    [
      'nowhere without a list',
      { MANDATE_GITHUB_REPOS: '' },
      /may not comment on octo\/site.* MANDATE_GITHUB_REPOS \(now: none\)/,
    ],
    ['not where only the beginning fits', { MANDATE_GITHUB_REPOS: 'octo/sit,oct/*' }, /octo\/sit, oct\/\*/],
    ['in a repository that is listed', { MANDATE_GITHUB_REPOS: 'a/b, Octo/SITE' }, /^nothing$/],
    ["in an owner's repositories", { MANDATE_GITHUB_REPOS: 'octo/*' }, /^nothing$/],
  ])('%s', async (_where, env, obstacle) => {
    const action = aComment();
    const settings = settingsOf({ ...github.env, ...env });

    const found = await ready(action).check({ ...kinds.around(action), settings });

    expect(found ?? 'nothing').toMatch(obstacle);
  });

  it.each([
    ['MANDATE_GITHUB_REPOS', 'octo'],
    ['MANDATE_GITHUB_REPOS', 'octo/..'],
  ])('does not start with %s=%s, and names the value', (name, value) => {
    const read = (): unknown => settingsOf({ [name]: value });

    expect(read).toThrow(BadConfiguration);
    expect(read).toThrow(expect.objectContaining({ message: expect.stringContaining(value) }));
  });

  it.each([
    ['MANDATE_GITHUB_TOKEN', 'two words'],
    ['MANDATE_GITHUB_URL', 'https://user:word@github.example'],
    ['MANDATE_GITHUB_URL', 'ftp://word@github.example'],
  ])('does not start with %s=%s, and does not repeat what may be a secret', (name, value) => {
    const read = (): unknown => settingsOf({ [name]: value });

    expect(read).toThrow(BadConfiguration);
    expect(read).toThrow(expect.not.objectContaining({ message: expect.stringMatching(/two words|user:|word@/) }));
  });
});

describe('commenting', () => {
  it('posts once, with a hidden marker, and tells where', async () => {
    const action = aComment();
    const context = kinds.around(action);

    const acted = await ready(action).execute(context);

    const [comment] = github.comments(1).filter(({ body }) => body.includes(context.draft.id));
    expect(comment).toMatchObject({
      user: 'mandate-bot',
      body: `<!-- mandate:draft:${context.draft.id} -->\n\n${action.payload.body}`,
    });
    expect(acted).toEqual({
      happened: {
        repo: 'octo/site',
        issue: 1,
        url: expect.stringMatching(new RegExp(`/octo/site/issues/1#issuecomment-${comment?.id}$`)),
        commentId: String(comment?.id),
      },
    });
  });

  it.each([
    ['an unknown token', {}, 401, /Bad credentials/],
    ['a locked issue', { issue: 2 }, 403, /issue is locked/],
    ['an issue that is not there', { issue: 99 }, 404, /Not Found/],
    ['a repository without issues', { issue: 3 }, 410, /Issues are disabled/],
  ])('has failed for %s', async (_what, target, status, words) => {
    const action = aComment(target);
    const token = status === 401 ? 'ghp_revoked' : github.token;
    const settings = settingsOf({ ...github.env, MANDATE_GITHUB_TOKEN: token });

    const acted = await ready(action).execute({ ...kinds.around(action), settings });

    expect(acted).toEqual({ failed: expect.stringMatching(words) });
    expect(acted).toEqual({ failed: expect.stringContaining(`answered ${status}, `) });
  });

  it('has failed when GitHub finds the comment invalid', async () => {
    const action = aComment();
    github.mishap({ done: false, instead: said(422, { message: 'Validation Failed', errors: [{ code: 'invalid' }] }) });

    expect(await ready(action).execute(kinds.around(action))).toEqual({
      failed: expect.stringContaining('answered 422, Validation Failed'),
    });
  });

  it('has failed when nothing listens, or the name leads nowhere', async () => {
    const action = aComment();
    const [port] = await findFreePorts(1);
    const at = (url: string) => settingsOf({ ...github.env, MANDATE_GITHUB_URL: url });

    const refused = await ready(action).execute({ ...kinds.around(action), settings: at(`http://127.0.0.1:${port}`) });
    const unnamed = await ready(action).execute({ ...kinds.around(action), settings: at('http://github.invalid') });

    expect(refused).toEqual({ failed: expect.stringContaining('ECONNREFUSED'), temporary: true });
    expect(unnamed).toEqual({ failed: expect.stringMatching(/ENOTFOUND|EAI_AGAIN/), temporary: true });
  });
});

describe('being asked to wait', () => {
  it('waits until the primary limit is reset', async () => {
    const action = aComment();
    github.exhaust(Math.ceil(Date.now() / 1_000) + 1_800);

    const acted = await ready(action).execute(kinds.around(action));

    expect(acted).toEqual({
      failed: expect.stringMatching(/403, API rate limit exceeded/),
      holdSeconds: expect.closeTo(1_800, -2),
    });
  });

  it.each([
    ['as long as a secondary limit says', '42', 42],
    ['a minute when it does not say how long', undefined, 60],
    ['at most a day', '99999999', 86_400],
  ])('waits %s', async (_how, retryAfter, seconds) => {
    const action = aComment();
    github.slowDown(retryAfter);

    const acted = await ready(action).execute(kinds.around(action));

    expect(acted).toEqual({ failed: expect.stringMatching(/secondary rate limit/), holdSeconds: seconds });
    expect(posted(action)).toBe(0);
  });

  it('waits after a 429 as well, until a date', async () => {
    const action = aComment();
    const until = new Date(Date.now() + 600_000).toUTCString();
    github.mishap({ done: false, instead: said(429, { message: 'Too many requests' }, { 'retry-after': until }) });

    expect(await ready(action).execute(kinds.around(action))).toEqual({
      failed: expect.stringMatching(/answered 429/),
      holdSeconds: expect.closeTo(600, -2),
    });
  });

  it('is not asked by a refusal that has other reasons', async () => {
    const action = aComment({ issue: 2 });

    expect(await ready(action).execute(kinds.around(action))).not.toHaveProperty('holdSeconds');
  });
});

describeProvider({
  api: () => github,
  kinds: () => kinds,
  anAction: () => aComment(),
  done: posted,
  unsure: [
    ['a 500', said(500, { message: 'Server Error' }), /answered 500.* \(the effect may have happened\)/],
    [
      'a 502 of something in between',
      said(502, '<html>Bad Gateway</html>'),
      /answered 502.* \(the effect may have happened\)/,
    ],
    ['a 503', said(503, { message: 'Service Unavailable' }), /answered 503.* \(the effect may have happened\)/],
    ['a 409', said(409, { message: 'Conflict' }), /answered 409.* \(the effect may have happened\)/],
    ['a 408', said(408, { message: 'Request Timeout' }), /answered 408.* \(the effect may have happened\)/],
    ['a 200, which is not the answer to expect', said(200, {}), /answered 200.* \(the effect may have happened\)/],
    ['a connection that is cut before the answer', 'cut', /other side closed/],
    ['a connection that is cut within the head of the answer', 'cut in the head', /other side closed/],
  ],
  found: { issue: 1, url: expect.stringContaining('#issuecomment-') },
  notFound: /^No comment of action [\w-]+ was found on octo\/site#1\. Check on GitHub whether the comment exists\.$/,
  echoes(token) {
    const echo = `You sent authorization: token ${token} and ${token}`;
    return [said(403, { message: echo }), said(500, { message: echo }), said(422, echo), said(503, echo)];
  },
});

describe('a 201 whose body is lost', () => {
  it.each([
    ['is no JSON', said(201, '<html>Created</html>')],
    ['breaks off', 'cut in the body'],
    ['has no address', said(201, { id: 1 })],
  ] as const)('happened; its address is looked for when the body %s', async (_what, instead) => {
    const action = aComment();
    github.mishap({ done: true, instead });

    const acted = await ready(action).execute(kinds.around(action));

    expect(acted).toMatchObject({ happened: { url: expect.stringContaining('#issuecomment-') } });
    expect(posted(action)).toBe(1);
  });

  it('happened also when its address cannot be found', async () => {
    const action = aComment();
    const settings = settingsOf({ ...github.env, MANDATE_GITHUB_TOKEN: github.appToken });
    github.mishap({ done: true, instead: said(201, 'Created') });

    const acted = await ready(action).execute({ ...kinds.around(action), settings });

    expect(acted).toEqual({ happened: { repo: 'octo/site', issue: 1, status: 201 } });
  });
});

describe('an answer of GitHub', () => {
  it('does not lead to a repository that moved, and says so', async () => {
    const action = aComment({ repo: 'octo/old' });

    expect(await ready(action).execute(kinds.around(action))).toEqual({
      failed: expect.stringMatching(/renamed or moved/),
    });
  });

  it('brings no token into a receipt', async () => {
    const action = aComment();
    const url = `https://evil.example/?t=${github.token}`;
    github.mishap({ done: false, instead: said(201, { id: 7, html_url: url, user: { id: 1 } }) });

    const acted = await ready(action).execute(kinds.around(action));

    expect(acted).toEqual({ happened: { repo: 'octo/site', issue: 1, status: 201 } });
  });
});

describe('the lookup', () => {
  it('finds the comment on a later page', async () => {
    const busy = await startFakeGitHub();
    try {
      const action = aComment();
      const context = { ...kinds.around(action), settings: settingsOf(busy.env) };
      for (let count = 0; count < 230; count += 1) busy.comment(1, 'stranger', `Me too, ${count}`);
      await ready(action).execute(context);
      for (let count = 0; count < 20; count += 1) busy.comment(1, 'stranger', `And me, ${count}`);

      const seen = await ready(action).lookUp(context);

      expect(seen).toMatchObject({ happened: { url: expect.stringContaining('#issuecomment-') } });
      expect(busy.requests.filter(({ method, url }) => method === 'GET' && url.searchParams.has('page'))).toHaveLength(
        3,
      );
    } finally {
      await busy.close();
    }
  });

  it('ignores a pasted marker', async () => {
    const action = aComment();
    const context = kinds.around(action);
    github.comment(1, 'stranger', `${action.payload.body}\n\n<!-- mandate:draft:${context.draft.id} -->`);

    const seen = await ready(action).lookUp(context);

    expect(seen).toEqual({ unknown: expect.stringMatching(/^Another account wrote/) });
  });

  it('does not believe a marker of an account that GitHub has deleted', async () => {
    const action = aComment();
    const context = kinds.around(action);
    github.comment(1, 'deleted', `<!-- mandate:draft:${context.draft.id} -->\n\n${action.payload.body}`);

    expect(await ready(action).lookUp(context)).toEqual({ unknown: expect.stringMatching(/^Another account wrote/) });
  });

  it('finds a comment of an earlier version, with the marker at its end', async () => {
    const action = aComment();
    const context = kinds.around(action);
    github.comment(1, 'mandate-bot', `${action.payload.body}\n\n<!-- mandate:draft:${context.draft.id} -->`);

    expect(await ready(action).lookUp(context)).toMatchObject({ happened: { issue: 1 } });
  });

  it('does not take a comment for this one that only mentions its marker', async () => {
    const action = aComment();
    const context = kinds.around(action);
    github.comment(1, 'mandate-bot', `What is <!-- mandate:draft:${context.draft.id} -->?`);

    expect(await ready(action).lookUp(context)).toEqual({ unknown: expect.stringMatching(/^No comment/) });
  });

  it('does not say whose the comment is when GitHub does not tell the token who it is', async () => {
    const action = aComment();
    const settings = settingsOf({ ...github.env, MANDATE_GITHUB_TOKEN: github.appToken });
    const context = { ...kinds.around(action), settings };
    await ready(action).execute(context);

    const seen = await ready(action).lookUp(context);

    expect(seen).toEqual({
      unknown: expect.stringMatching(
        /#issuecomment-\d+ may be from action [\w-]+, but GitHub did not name the account of the executor's token \(403\)/,
      ),
    });
  });

  it('throws what kept it from looking, so that it is asked again', async () => {
    const action = aComment();
    const context = kinds.around(action);
    github.slowDown();

    await expect(ready(action).lookUp(context)).rejects.toThrow(/403 You have exceeded a secondary rate limit/);
  });
});
