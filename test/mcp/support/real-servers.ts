import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { getCacheFolder } from '../../../src/config/cache-folder.ts';
import { createFileOnce } from '../../../src/dev/make-once.ts';

const VERSION = '2026.8.31';

/** Installs three reference servers of MCP, and returns their scripts. */
export async function installRealServers(): Promise<Record<'filesystem' | 'everything' | 'memory', string>> {
  const packages = ['filesystem', 'everything', 'memory'].map(
    (name) => `@modelcontextprotocol/server-${name}@${VERSION}`,
  );
  const modules = await installOnce(`reference-${VERSION}`, packages);
  const findScript = (name: string): string =>
    join(modules, '@modelcontextprotocol', `server-${name}`, 'dist', 'index.js');
  return { filesystem: findScript('filesystem'), everything: findScript('everything'), memory: findScript('memory') };
}

export async function installPlaywrightServer(): Promise<string> {
  return join(await installOnce('playwright-0.0.86', ['@playwright/mcp@0.0.86']), '@playwright', 'mcp', 'cli.js');
}

export async function installConformanceSuite(): Promise<string> {
  const modules = await installOnce('conformance-0.2.0-alpha.12', ['@modelcontextprotocol/conformance@0.2.0-alpha.12']);
  return join(modules, '@modelcontextprotocol', 'conformance', 'dist', 'index.js');
}

/** Returns the script of the SDK's example server, which starts its own authorization server. */
export async function installOAuthExample(): Promise<string> {
  const modules = await installOnce('sdk-1.25.3', ['@modelcontextprotocol/sdk@1.25.3']);
  return join(modules, '@modelcontextprotocol', 'sdk', 'dist', 'esm', 'examples', 'server', 'simpleStreamableHttp.js');
}

/** Installs packages from the npm registry into the cache, and returns their `node_modules`. */
async function installOnce(name: string, packages: readonly string[]): Promise<string> {
  const cache = join(getCacheFolder(process.env), 'mcp-servers');
  const folder = join(cache, name);
  if (!existsSync(folder)) {
    mkdirSync(cache, { recursive: true });
    await createFileOnce(
      folder,
      () => undefined,
      async (target) => {
        mkdirSync(target);
        writeFileSync(join(target, 'package.json'), '{"private":true}');
        await execa('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund', ...packages], { cwd: target });
        return 'npm';
      },
    );
  }
  return join(folder, 'node_modules');
}
