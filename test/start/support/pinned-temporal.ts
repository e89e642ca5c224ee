import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { getCacheFolder } from '../../../src/config/cache-folder.ts';
import { createFileOnce } from '../../../src/dev/make-once.ts';
import { buildWithGo } from '../../../src/dev/temporal-install.ts';
import type { readCachedPin } from '../../../src/dev/temporal-pin.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

/** Returns exactly the `temporal` that a checkout pins. Left to itself, Mandate may take another from conda-forge. */
export async function buildPinnedTemporal(folder = ROOT): Promise<string> {
  const source = pathToFileURL(path.join(folder, 'src', 'dev', 'temporal-pin.ts'));
  const released = (await import(source.href)) as { readCachedPin: typeof readCachedPin };
  const pin = await released.readCachedPin(getCacheFolder(process.env));
  const file = path.join(pin.versionCacheFolder, 'temporal-pinned');
  if (existsSync(file)) return file;
  const options = { env: process.env, onProgress: (line: string) => process.stderr.write(`${line}\n`) };
  await createFileOnce(file, options.onProgress, async (target) => {
    await buildWithGo('github.com/temporalio/cli/cmd/temporal', target, pin, options);
    return 'build';
  });
  return file;
}
