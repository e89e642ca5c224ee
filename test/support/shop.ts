import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync } from 'node:fs';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const PLAYGROUND = new URL('../../examples/playground/', import.meta.url);

/** Takes the place of a client, and repairs the shop in its second round. */
export const SCRIPTED_AGENT = fileURLToPath(new URL('scripted-agent.mjs', PLAYGROUND));

export interface Shop {
  readonly checkout: string;
  readonly remote: string;
}

/** Creates the repository of the playground, with a failing test of its bug and a bare remote. */
export function createShop(folder: string): Shop {
  const [checkout, remote] = [join(folder, 'shop'), join(folder, 'remote.git')];
  cpSync(new URL('shop', PLAYGROUND), checkout, { recursive: true });
  appendFileSync(join(checkout, 'test.js'), 'assert.equal(total([0.1, 0.2]), 0.3);\n');
  gitIn(folder, 'init', '--bare', '--initial-branch=main', remote);
  gitIn(checkout, 'init', '--initial-branch=main');
  gitIn(checkout, 'config', 'user.name', 'Test');
  gitIn(checkout, 'config', 'user.email', 'test@example.org');
  gitIn(checkout, 'add', '.');
  gitIn(checkout, 'commit', '--message', 'Add the cart');
  gitIn(checkout, 'remote', 'add', 'origin', remote);
  gitIn(checkout, 'push', '--set-upstream', 'origin', 'main');
  return { checkout, remote };
}

export function gitIn(cwd: string, ...args: readonly string[]): string {
  const env = { PATH: process.env['PATH'], GIT_CONFIG_GLOBAL: devNull };
  return execFileSync('git', args, { cwd, env, encoding: 'utf8', stdio: 'pipe' }).trim();
}
