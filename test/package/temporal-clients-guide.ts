import { readFileSync } from 'node:fs';
import { readFile, symlink } from 'node:fs/promises';
import path from 'node:path';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { ensureTemporal } from '../../src/dev/temporal-binary.ts';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { checkStraySignals } from './stray-signals.ts';
import { Reader } from './tutorial.ts';

const PROOFS_HEADING = '## Prove who decides';
const CLEAN_UP = 'Stop the worker and the server';

/** Returns the dependencies of the guide's project, as arguments of `npm install`. */
export function listExamplePackages(): string[] {
  const text = readFileSync(new URL('../../examples/orders/package.json', import.meta.url), 'utf8');
  const { dependencies, devDependencies } = JSON.parse(text) as Record<string, Record<string, string>>;
  return Object.entries({ ...dependencies, ...devDependencies }).map(([name, range]) => `${name}@${range}`);
}

/**
 * Follows the guide with the packages in `modules`, and sends stray signals to the worker of each of its halves.
 * Returns what the example's bank has paid.
 */
export async function followTemporalClientsGuide(modules: string): Promise<string> {
  const installed = path.join(modules, 'mandate');
  const reader = await Reader.create(path.join(installed, 'bin', 'mandate.js'));
  const page = await readFile(path.join(installed, 'docs', 'guides', 'temporal-clients.md'), 'utf8');
  const linked = page.replace(/^\$ npm install .*/m, `$ ln -s '${modules}' node_modules`);
  const [withoutProofs = '', withProofs = ''] = (await useOwnTemporal(linked, reader)).split(PROOFS_HEADING);
  const [withTokens = '', cleanUp = ''] = withProofs.split(CLEAN_UP);

  await reader.follow(withoutProofs);
  // The example's tests also replay the run that the guide leaves waiting.
  await reader.run('temporal workflow show --workflow-id order-20 --output json > histories/order-20.json');
  await reader.run('npm test');
  await checkStraySignals(reader, { hasProofs: false });
  await reader.follow(withTokens);
  await checkStraySignals(reader, { hasProofs: true });
  await reader.stopServers();
  await reader.follow(cleanUp);
  return readFile(path.join(reader.home, 'orders', 'bank.txt'), 'utf8');
}

/** Gives the reader the `temporal` command, and returns the page with free ports in place of Temporal's usual ones. */
async function useOwnTemporal(page: string, reader: Reader): Promise<string> {
  const temporal = await ensureTemporal({
    env: process.env,
    cacheFolder: getCacheFolder(process.env),
    onProgress() {},
  });
  if (temporal.source !== 'PATH') await symlink(temporal.path, path.join(reader.home, 'bin', 'temporal'));
  const [port, uiPort] = await findFreePorts(2);
  const address = `127.0.0.1:${port}`;
  return page
    .replaceAll(/^\$ (?=cp |cd )/gm, `$&export TEMPORAL_ADDRESS=${address} && `)
    .replace('$ unset', '$& TEMPORAL_ADDRESS')
    .replace('temporal server start-dev', `$& --port ${port} --ui-port ${uiPort}`)
    .replaceAll('localhost:7233', address);
}
