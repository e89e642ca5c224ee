import { existsSync } from 'node:fs';
import path from 'node:path';
import { createFileOnce } from '../../src/dev/make-once.ts';
import { buildWithGo, type InstallOptions } from '../../src/dev/temporal-install.ts';
import { toExecutableName, readCachedPin } from '../../src/dev/temporal-pin.ts';

/** The paths of the production server's two programs. */
export interface ProductionPrograms {
  readonly server: string;
  readonly sqlTool: string;
}

const PACKAGES = {
  'temporal-server': 'go.temporal.io/server/cmd/server',
  'temporal-sql-tool': 'go.temporal.io/server/cmd/tools/sql',
} as const;

/**
 * Returns the pinned production server and its schema tool from the cache, or builds them with Go, because
 * conda-forge has neither.
 */
export async function resolveProductionServer(
  options: InstallOptions & { readonly cacheFolder: string },
): Promise<ProductionPrograms> {
  const pin = await readCachedPin(options.cacheFolder);
  const resolve = async (program: keyof typeof PACKAGES): Promise<string> => {
    const file = path.join(pin.versionCacheFolder, toExecutableName(program));
    if (existsSync(file)) return file;
    await createFileOnce(file, options.onProgress, async (target) => {
      await buildWithGo(PACKAGES[program], target, pin, options);
      return 'build';
    });
    return file;
  };
  return { server: await resolve('temporal-server'), sqlTool: await resolve('temporal-sql-tool') };
}
