import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync } from 'node:fs';
import path from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { createGitWorld, hasProgram, writeFiles } from '../../support/git-world.ts';
import { until } from '../../support/until.ts';
import { built, temporalSettings } from '../support/built.ts';
import { runHosted } from '../support/hosts.ts';
import { startProcess } from '../support/running.ts';

// Speaks like Claude Code, and runs one script in each turn.
const CLIENT = String.raw`#!/bin/sh
[ "$1" = --version ] && { echo 99.0.0; exit; }
here=$(dirname "$0")
echo >> "$here/count"
turn=$(($(wc -l < "$here/count")))
{ echo "$@"; cat; } > "$here/turn-$turn"
say() { printf '{"type":"result","is_error":false,"result":"Done. <commit-message>%s</commit-message>"}\n' "$1"; }
echo '{"type":"system","subtype":"init","session_id":"first"}'
. "$here/script-$turn"
`;
const COMMIT_MSG = `#!/bin/sh
grep -q '^fix: \\|^Change the shop' .git/COMMIT_EDITMSG || { echo 'Start with fix:'; exit 1; }
echo 'Change-Id: I1' >> "$1"
`;

beforeAll(async () => void (await built()));

function createTeam(turns: readonly string[]) {
  const world = createGitWorld({ 'api/cart.js': '1\n' });
  const { root, folder, git } = world;
  writeFiles(
    root,
    { client: CLIENT, ...Object.fromEntries(turns.map((text, index) => [`script-${index + 1}`, text])) },
    0o755,
  );
  const data = path.join(root, 'data');
  const env = { ...world.options.env, MANDATE_DATA: data, ...temporalSettings() };
  onTestFinished(async () => void (existsSync(data) && (await runHosted(['dev', '--stop'], env))));
  const toArgs = (args: readonly string[]) => ['do', ...args, '--no-sandbox'];
  return {
    ...world,
    first: ['--program', path.join(root, 'client'), '--no-plan'],
    mandate: (args: readonly string[], input = '') => runHosted(args, env, folder, input),
    run: (args: readonly string[], input = '') => runHosted(toArgs(args), env, path.join(folder, 'api'), input),
    start: async (args: readonly string[]) => startProcess(await built(), toArgs(args), env, folder),
    turn: (number: number) => readFileSync(path.join(root, `turn-${number}`), 'utf8'),
    log: (format: string) => git(world.remote, 'log', `--format=${format}`, 'main..fix/cart'),
  };
}

it("makes the team's commit, and adds another to its branch with the saved options", async () => {
  const team = createTeam([
    'echo 2 > api/cart.js; say "Round it"',
    'say "fix: round"',
    'echo 3 > api/cart.js; say "fix: use cents"',
  ]);
  const { folder, remote, git, run, turn, log } = team;
  writeFiles(
    folder,
    {
      '.git/hooks/commit-msg': COMMIT_MSG,
      '.git/hooks/pre-commit': `git diff --cached --name-only >> '${team.root}/staged'`,
      '.git/hooks/pre-push': 'exit 1',
    },
    0o755,
  );

  const first = await run(
    ['round', ...team.first, '--signoff', '--model', 'opus', '--branch', 'fix/cart', '--save'],
    'approve\n',
  );
  const second = await run(['use cents', '--branch', 'fix/cart'], 'approve\n');

  expect(first).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/commit-msg failed.*pre-commit passed.*do not run: pre-push/s),
  });
  expect(second).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('adds a commit to origin/fix/cart') });
  expect(turn(1)).toMatch(/given in the folder api .*latest subjects are:\n- Change the shop/s);
  expect(readFileSync(path.join(team.root, 'staged'), 'utf8')).toContain('api/cart.js');
  expect(turn(2)).toContain('Start with fix:');
  expect(turn(3)).toContain('--model opus');
  const trailers = '\n\nSigned-off-by: Test User <user@example.com>\nChange-Id: I1';
  expect(log('%B')).toBe(`fix: use cents${trailers}\n\nfix: round${trailers}`);
  expect(git(remote, 'for-each-ref', '--format=%(refname:short)')).toBe('fix/cart\nmain');
});

it.runIf(hasProgram('ssh-keygen'))(
  'refuses a key that cannot sign, and asks if it stops signing during the work, also after Mandate has stopped',
  async () => {
    const team = createTeam(['echo 2 > api/cart.js; mv "$here/key" "$here/away"; say "Round it"']);
    const { root, folder, remote, git } = team;
    const [key, away] = [path.join(root, 'key'), path.join(root, 'away')];
    execFileSync('ssh-keygen', ['-q', '-f', away, '-t', 'ed25519', '-N', '']);
    for (const [name, value] of Object.entries({
      'commit.gpgsign': 'true',
      'gpg.format': 'ssh',
      'user.signingkey': key,
    }))
      git(folder, 'config', name, value);
    const task = ['round', ...team.first, '--branch', 'fix/cart'];

    expect(await team.run(task)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(`ssh-add ${key}`) });
    expect(existsSync(path.join(root, 'data'))).toBe(false);
    renameSync(away, key);
    const following = await team.start(task);
    await following.sees(/signing key is locked/);
    // The command then runs Mandate itself, and must not start its task again.
    await team.mandate(['dev', '--stop']);
    await following.sees(/Connected to the server/);
    renameSync(away, key);
    following.closeInput('approve\napprove\n');

    expect(await following.ended()).toMatchObject({ exitCode: 0 });
    expect(git(remote, 'cat-file', 'commit', 'fix/cart')).toMatch(/gpgsig -----BEGIN SSH.*\n\nRound it$/s);
    expect(existsSync(path.join(root, 'turn-2'))).toBe(false);
  },
);

it('lets only the approver decide about the commit', async () => {
  const team = createTeam(['echo 2 > api/cart.js; say "Round it"']);
  const following = await team.start([
    'round',
    ...team.first,
    '--branch',
    'fix/cart',
    '--approver',
    'ana',
    '--as',
    'gus',
  ]);
  await following.sees(/reviewed by ana/);
  const requestId = await until(
    'the review',
    async () => /"requestId": ?"([^"]+)"/.exec((await team.mandate(['inbox', '--json'])).stdout)?.[1],
  );

  const own = await team.mandate(['approve', requestId, '--as', 'gus']);
  await team.mandate(['approve', requestId, '--as', 'ana']);

  expect(own.exitCode).not.toBe(0);
  expect(await following.ended()).toMatchObject({ exitCode: 0 });
  expect(team.log('%s')).toBe('Round it');
  await team.mandate(['people', 'add', 'ana']);
  expect(await team.run(['round', ...team.first, '--approver', 'anna'])).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('people add anna'),
  });
});
