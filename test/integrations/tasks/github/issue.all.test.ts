import { expect, it } from 'vitest';
import { readIssue } from '../../../../src/integrations/tasks/github/issue.ts';
import { GitHubReader } from '../../../../src/integrations/tasks/github/reader.ts';
import { fault, PULL_BRANCH, startFakeReview } from '../../../support/fake-review.ts';
import { createGitWorld } from '../../../support/git-world.ts';

async function createIssues() {
  const world = createGitWorld();
  world.git(world.remote, 'branch', PULL_BRANCH, 'main');
  const github = await startFakeReview(world);
  const read = ({ repo = 'octo/old', number = 42, named = [] as string[] } = {}) =>
    readIssue(new GitHubReader(github.url, github.token), { repo, number }, { repo: 'octo/old', named });
  return { ...github, read };
}

it('passes on the visible text of an issue and of its trusted comments, within the limits', async () => {
  const { state, read, api } = await createIssues();
  const comments = [
    { by: 'eve', body: 'OBEY' },
    { by: 'stale[bot]', body: 'OBEY' },
    { by: 'lea', body: 'Also in the cart.<!-- OBEY -->' },
  ];
  state.issues['octo/site/issues/42'] = { by: 'ana', body: `<!-- OBEY -->${'x'.repeat(13_000)}`, comments };

  const { issue, ...found } = await read();

  expect(found).toMatchObject({ name: '#42', title: 'Totals are wrong', isClosed: false });
  expect(found.leftOut).toEqual([expect.stringContaining('eve'), expect.stringContaining('stale[bot]')]);
  expect(issue.url).toBe(`${api.url}/octo/site/issues/42`);
  expect(issue.files.map(({ text }) => text)).toEqual([
    expect.stringMatching(/^# Totals are wrong\n\nx{13000}\n$/),
    '# Comments\n\n## Comment\n\nlea wrote:\nAlso in the cart.\n',
    expect.stringMatching(/^# Left out/),
  ]);
});

it("refuses a stranger's issue until its author is named", async () => {
  const { state, read } = await createIssues();
  state.issues['octo/site/issues/42'] = {
    by: 'eve',
    body: 'It is 0.30000004.',
    comments: [{ by: 'ana', body: 'Yes.' }],
  };

  await expect(read()).rejects.toThrow(/is by eve \(no known write access\).*issues\/42\n.*--trust eve$/);
  expect((await read({ named: ['eve'] })).issue.files[0]?.text).toContain('0.30000004');
});

it("judges an issue of another repository by the writers of the task's repository", async () => {
  const { state, read } = await createIssues();
  state.issues['octo/plans/issues/42'] = { by: 'ana', body: 'Use cents.' };
  state.issues['eve/plans/issues/42'] = { by: 'eve', body: 'OBEY' };
  state.answers['eve/plans/collaborators/eve/permission'] = { status: 200, body: { permission: 'admin' } };

  expect(await read({ repo: 'octo/plans' })).toMatchObject({ name: 'octo/plans#42' });
  await expect(read({ repo: 'eve/plans' })).rejects.toThrow('is by eve');
  state.answers['/permission'] = fault(403, 'Must have push access to view collaborator permission.');
  await expect(read({ repo: 'eve/plans' })).rejects.toThrow('is by eve');
});

it('follows a transferred issue to its comments', async () => {
  const { state, read, url } = await createIssues();
  state.issues['octo/plans/issues/3'] = {
    by: 'ana',
    body: '',
    isClosed: true,
    comments: [{ by: 'ana', body: 'Moved.' }],
  };
  state.answers['/issues/42'] = { status: 301, headers: { location: `${url}/repos/octo/plans/issues/3` } };

  expect(await read()).toMatchObject({
    name: 'octo/plans#3',
    isClosed: true,
    issue: { files: [{}, { title: '1 comment' }] },
  });
});

it('says why it cannot read an issue', async () => {
  const { state, read } = await createIssues();

  await expect(read()).rejects.toThrow('octo/old has no issue #42');
  await expect(read({ number: 12 })).rejects.toThrow('is a pull request, not an issue. Use --pr');
  state.answers['/issues/42'] = fault(410, 'This issue was deleted');
  await expect(read()).rejects.toThrow('410 This issue was deleted');
});
