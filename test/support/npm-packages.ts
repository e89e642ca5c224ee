import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { digestOf } from '../../src/contract/canonical.ts';
import { createFileOnce } from '../../src/dev/make-once.ts';
import { ONLINE } from './registries.ts';

/** Returns a folder `node_modules` with these versions, which npm installs once per machine. */
export async function installNpmPackages(dependencies: Readonly<Record<string, string>>): Promise<string> {
  // `createFileOnce` locks the parent folder, so each installation has its own.
  const cache = join(getCacheFolder(process.env), 'npm', digestOf(dependencies).slice(-12));
  const folder = join(cache, 'project');
  mkdirSync(cache, { recursive: true });
  await createFileOnce(folder, report, async (target) => {
    report(`Installing ${Object.keys(dependencies).join(' ')}, once`);
    mkdirSync(target);
    writeFileSync(join(target, 'package.json'), JSON.stringify({ private: true, dependencies }));
    await execa('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'], {
      cwd: target,
      env: ONLINE,
    });
    return 'npm';
  });
  return join(folder, 'node_modules');
}

function report(line: string): void {
  process.stderr.write(`${line}\n`);
}
