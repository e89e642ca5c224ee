import { readFileSync } from 'node:fs';
import { readFile, symlink } from 'node:fs/promises';
import path from 'node:path';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { ensureTemporal } from '../../src/dev/temporal-binary.ts';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { checkStraySignals } from './stray-signals.ts';
import { Reader } from './tutorial.ts';

const PROOFS_HEADING = '## Prove who decides';

/** Returns the dependencies of the tutorial's project, as arguments of `npm install`. */
export function listExamplePackages(): string[] {
  const text = readFileSync(new URL('../../examples/orders/package.json', import.meta.url), 'utf8');
  const { dependencies, devDependencies } = JSON.parse(text) as Record<string, Record<string, string>>;
  return Object.entries({ ...dependencies, ...devDependencies }).map(([name, range]) => `${name}@${range}`);
}

/**
 * Follows the tutorial with the packages in `modules`, and sends stray signals to the worker of each of its halves.
 * Returns what the example's bank has paid.
 */
export async function followGovernedRunTutorial(modules: string): Promise<string> {
  const installed = path.join(modules, 'mandate');
  const [port, uiPort] = await findFreePorts(2);
  const address = `127.0.0.1:${port}`;
  const variables = { TEMPORAL_ADDRESS: address, NO_COLOR: '1' };
  const reader = await Reader.create(path.join(installed, 'bin', 'mandate.js'), variables);
  const temporal = await ensureTemporal({
    env: process.env,
    cacheFolder: getCacheFolder(process.env),
    onProgress() {},
  });
  if (temporal.source !== 'PATH') await symlink(temporal.path, path.join(reader.home, 'bin', 'temporal'));
  const page = (await readFile(path.join(installed, 'docs', 'start', 'governed-run.md'), 'utf8'))
    .replace(/^\$ npm install .*/m, `$ ln -s '${modules}' node_modules`)
    .replace('temporal server start-dev', `$& --port ${port} --ui-port ${uiPort}`)
    .replaceAll('localhost:7233', address);
  const [withoutProofs = '', withProofs = ''] = page.split(PROOFS_HEADING);

  await reader.follow(withoutProofs);
  await checkStraySignals(reader, { hasProofs: false });
  await reader.follow(withProofs);
  await checkStraySignals(reader, { hasProofs: true });
  await reader.stopServers();
  return readFile(path.join(reader.home, 'orders', 'bank.txt'), 'utf8');
}
