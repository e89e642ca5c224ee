import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { getCacheFolder } from '../../../src/config/cache-folder.ts';
import { createFileOnce } from '../../../src/dev/make-once.ts';

const VERSION = '2026.8.31';

/** Installs two reference servers of MCP once from the npm registry, and returns their scripts. */
export async function installRealServers(): Promise<{ filesystem: string; everything: string }> {
  const cache = join(getCacheFolder(process.env), 'mcp-servers');
  const folder = join(cache, VERSION);
  if (!existsSync(folder)) {
    mkdirSync(cache, { recursive: true });
    await createFileOnce(
      folder,
      () => undefined,
      async (target) => {
        mkdirSync(target);
        writeFileSync(join(target, 'package.json'), '{"private":true}');
        const packages = ['filesystem', 'everything'].map((name) => `@modelcontextprotocol/server-${name}@${VERSION}`);
        await execa('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund', ...packages], { cwd: target });
        return 'npm';
      },
    );
  }
  const findScript = (name: string): string =>
    join(folder, 'node_modules', '@modelcontextprotocol', `server-${name}`, 'dist', 'index.js');
  return { filesystem: findScript('filesystem'), everything: findScript('everything') };
}
