import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { REGISTRIES } from '../../../src/activities/agent/sandbox-lists.ts';
import { confineTo, withSandbox } from '../../../src/activities/agent/sandbox.ts';

interface Settings {
  readonly network: { readonly allowedDomains: readonly string[] };
  readonly filesystem: Record<'denyRead' | 'allowWrite', readonly string[]>;
}

// Starts no program, so it also runs on a machine that lacks those of the sandbox.
it("tells the sandbox to hide credentials and Mandate's data, and to limit writes and hosts", async () => {
  const root = realpathSync(mkdtempSync(path.join(tmpdir(), 'mandate-sandbox-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [home, dataFolder] = [path.join(root, 'home'), path.join(root, 'data')];
  const [keys, cwd] = [path.join(home, '.ssh'), path.join(dataFolder, 'work')];
  for (const folder of [keys, cwd]) mkdirSync(folder, { recursive: true });

  const { network, filesystem } = await withSandbox(
    { sandbox: { hosts: ['shop.example'] } },
    { command: ['true'], cwd, env: { HOME: home } },
    confineTo(cwd, [], { dataFolder, hostEnv: {} }),
    ({ command }) => {
      const file = command[command.indexOf('--settings') + 1] ?? '';
      return Promise.resolve(JSON.parse(readFileSync(file, 'utf8')) as Settings);
    },
  );

  expect(filesystem.denyRead).toEqual(expect.arrayContaining([keys, dataFolder]));
  expect(filesystem.allowWrite).toContain(cwd);
  expect(filesystem.allowWrite.filter((each) => each.startsWith(root) && !each.startsWith(cwd))).toEqual([]);
  expect(network.allowedDomains).toEqual([...REGISTRIES, 'shop.example']);
});
