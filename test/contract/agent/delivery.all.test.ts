import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { Branch } from '../../../src/contract/agent/delivery.ts';
import { quoteBranch } from '../../../src/values/plain-text.ts';

const VALID = "fix/#123-round #1 +x a/-b it's a(b)&$c; {{a}} a@b größe/🐛 a./b a.locks a]".split(' ');
const INVALID = String.raw`-a HEAD /a a/ a. .a a/.b a.lock a.lock/b a..b a//b a@{b a~ a^ a:b a? a* a[ a\b`.split(' ');

it.each([...VALID, ...INVALID, '', 'a b', 'a\tb'])('agrees with git about the branch %j', (name) => {
  const { status } = spawnSync('git', ['check-ref-format', '--branch', name]);

  expect(Branch.safeParse(name).success).toBe(status === 0);
});

it.each(['refs/heads/main', '@', 'ma\u200Bin', 'a\u202Eb', 'a\u00A0b', 'a'.repeat(256)])(
  'refuses the branch %j',
  (name) => {
    expect(Branch.safeParse(name).success).toBe(false);
  },
);

it('prints a branch so that neither the shell nor git reads more into it', () => {
  expect(['fix/cart', '#1;$(a)', '+a'].map(quoteBranch)).toEqual(['fix/cart', "'#1;$(a)'", 'refs/heads/+a']);
});
