import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { requireAuthor } from '../../../../src/integrations/tasks/git/author.ts';
import { findHooks } from '../../../../src/integrations/tasks/git/hooks.ts';
import { createGitWorld, hasProgram, writeFiles } from '../../../support/git-world.ts';

describe("a commit is signed with the checkout's key, and a locked one is found early", () => {
  it.runIf(hasProgram('ssh-keygen'))('with SSH', async () => {
    const { home, folder, gitFolder, options, git, clone } = createGitWorld();
    const key = path.join(home, 'key');
    const keygen = (...args: string[]) => execFileSync('ssh-keygen', ['-q', '-f', key, ...args], options);
    keygen('-t', 'ed25519', '-N', 'secret');
    writeFiles(home, { signers: `user@example.com ${readFileSync(`${key}.pub`, 'utf8')}` });
    for (const [name, value] of Object.entries({
      'commit.gpgsign': 'yes',
      'gpg.format': 'ssh',
      'user.signingkey': '~/key',
    }))
      git(folder, 'config', name, value);

    await expect(requireAuthor(folder, false, options)).rejects.toMatchObject({ command: 'ssh-add ~/key' });
    keygen('-p', '-P', 'secret', '-N', '');
    await requireAuthor(folder, false, options);
    const { commit, isSigned } = await (await clone()).change({ 'cart.js': '2\n' });

    const verdict = git(gitFolder, '-c', 'gpg.ssh.allowedSignersFile=~/signers', 'log', '-1', '--format=%G?', commit);
    expect(verdict).toBe('G');
    expect(isSigned).toBe(true);
  });

  it.runIf(hasProgram('gpg') && hasProgram('gpg-agent'))('with GPG', async () => {
    const { home, folder, gitFolder, options, git, clone } = createGitWorld();
    mkdirSync(path.join(home, '.gnupg'), { mode: 0o700 });
    writeFiles(home, { '.gnupg/gpg-agent.conf': 'pinentry-program /bin/false\ns2k-count 65536\n' });
    const run = (program: string, ...args: string[]) =>
      execFileSync(program, args, { ...options, input: '', stdio: 'pipe' });
    const gpg = (...args: string[]) =>
      run('gpg', '--batch', '--pinentry-mode=loopback', '--passphrase=secret', ...args);
    const lock = () => void run('gpgconf', '--kill', 'gpg-agent');
    onTestFinished(lock);
    gpg('--quick-generate-key', 'Test User <user@example.com>', 'ed25519', 'sign', 'never');
    git(folder, 'config', 'commit.gpgsign', 'true');
    const { change } = await clone();

    lock();
    await expect(requireAuthor(folder, false, options)).rejects.toThrow(
      /locked.*gpg --sign --local-user user@example.com/,
    );
    gpg('--sign');
    const made = await change({ 'cart.js': '2\n' });
    lock();

    expect(git(gitFolder, 'log', '-1', '--format=%G?', made.commit)).toBe('G');
    expect(await change()).toEqual(made);
  });
});

it('signs off once, beside other trailers, and only with a name', async () => {
  const { home, folder, options, clone } = createGitWorld();
  const { change } = await clone();
  const expected = 'Round\n\nWhy.\n---\nMore.\n\nRefs: 12\nSigned-off-by: Test User <user@example.com>';

  for (const message of [expected, expected.slice(0, expected.lastIndexOf('\n'))])
    expect(await change({ 'cart.js': '2\n' }, { message, isSignedOff: true })).toMatchObject({ message: expected });
  rmSync(path.join(home, '.gitconfig'));
  await expect(requireAuthor(folder, true, options)).rejects.toThrow(/git config --global user.name/);
});

it('lists the hooks that git would run, also those of Husky', async () => {
  const { folder, options, git } = createGitWorld();
  writeFiles(folder, { '.git/hooks/pre-push': '', '.husky/_/pre-commit': '', '.husky/_/commit-msg': '' }, 0o755);
  writeFiles(folder, { '.git/hooks/pre-commit': '', '.husky/commit-msg': '' }, 0o644);

  expect(await findHooks(folder, options)).toMatchObject({ names: ['pre-push'], isInGitFolder: true });
  git(folder, 'config', 'core.hooksPath', '.husky/_');
  expect(await findHooks(path.join(folder, '.husky'), options)).toMatchObject({
    names: ['commit-msg'],
    isInGitFolder: false,
  });
});
