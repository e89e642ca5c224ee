import { dirname, join } from 'node:path';
import { installNpmPackages } from '../../../support/npm-packages.ts';
import { installPythonPackages } from '../../../support/python.ts';

const VERSION = '2026.8.31';

/** Installs three reference servers of MCP, and returns their scripts. */
export async function installRealServers(): Promise<Record<'filesystem' | 'everything' | 'memory', string>> {
  const packages = ['filesystem', 'everything', 'memory'].map(
    (name) => [`@modelcontextprotocol/server-${name}`, VERSION] as const,
  );
  const modules = await installNpmPackages(Object.fromEntries(packages));
  const findScript = (name: string): string =>
    join(modules, '@modelcontextprotocol', `server-${name}`, 'dist', 'index.js');
  return { filesystem: findScript('filesystem'), everything: findScript('everything'), memory: findScript('memory') };
}

/** Returns the program of the reference SQLite server, which doesn't start with version 2 of the SDK. */
export async function installSqliteServer(): Promise<string> {
  const python = await installPythonPackages(['mcp-server-sqlite==2025.4.25', 'mcp==1.30.0']);
  return join(dirname(python), 'mcp-server-sqlite');
}

export async function installGitServer(): Promise<string> {
  return join(dirname(await installPythonPackages(['mcp-server-git==2026.10.19'])), 'mcp-server-git');
}

/** Returns the programs of two servers for other people's APIs. */
export async function installApiServers(): Promise<Record<'notion' | 'kubernetes', string>> {
  const modules = await installNpmPackages({
    '@notionhq/notion-mcp-server': '2.5.2',
    'mcp-server-kubernetes': '4.1.7',
  });
  return {
    notion: join(modules, '.bin', 'notion-mcp-server'),
    kubernetes: join(modules, '.bin', 'mcp-server-kubernetes'),
  };
}

export async function installPlaywrightServer(): Promise<string> {
  return join(await installNpmPackages({ '@playwright/mcp': '0.0.86' }), '@playwright', 'mcp', 'cli.js');
}

export async function installConformanceSuite(): Promise<string> {
  const modules = await installNpmPackages({ '@modelcontextprotocol/conformance': '0.2.0-alpha.12' });
  return join(modules, '@modelcontextprotocol', 'conformance', 'dist', 'index.js');
}

/** Returns the script of the SDK's example server, which starts its own authorization server. */
export async function installOAuthExample(): Promise<string> {
  const modules = await installNpmPackages({ '@modelcontextprotocol/sdk': '1.25.3' });
  return join(modules, '@modelcontextprotocol', 'sdk', 'dist', 'esm', 'examples', 'server', 'simpleStreamableHttp.js');
}
