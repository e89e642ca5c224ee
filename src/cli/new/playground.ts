import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { git } from '../../git/git.ts';

/** The files of a playground, and their sources in the package. */
const FILES: Readonly<Record<string, string>> = {
  'package.json': 'examples/playground/shop/package.json',
  'cart.js': 'examples/playground/shop/cart.js',
  'test.js': 'examples/playground/shop/test.js',
  'mandate.rules.yaml': 'examples/playground/mandate.rules.yaml',
  'scripted-agent.mjs': 'examples/playground/scripted-agent.mjs',
  'refund-agent.mjs': 'examples/tools/agent.mjs',
  'refund-chat.mjs': 'examples/tools/chat.mjs',
  'mandate-tools.mjs': 'dist/tools.js',
  'bank-agent.mjs': 'examples/mcp/agent.mjs',
  'bank.mjs': 'examples/mcp/bank.mjs',
};
const MCP_SETTINGS = { mcpServers: { bank: { command: 'node', args: ['bank.mjs'] } } };
const PACKAGE_IMPORT = /^(import .* from )'((?!node:)[@\w][^']*)';$/gm;

/** Fills an empty folder with the repository of the tutorials. `root` is the folder of Mandate's package. */
export async function fillPlayground(folder: string, root: string): Promise<void> {
  const run = (...args: string[]): Promise<string> => git(args, { cwd: folder, env: process.env });
  // First, so that the folder stays empty if git is missing.
  await run('init', '--initial-branch=main');
  for (const [file, source] of Object.entries(FILES)) {
    const text = await readFile(path.join(root, source), 'utf8');
    await writeFile(path.join(folder, file), text.replaceAll(PACKAGE_IMPORT, redirectImport));
  }
  await writeFile(path.join(folder, '.mcp.json'), `${JSON.stringify(MCP_SETTINGS, null, 2)}\n`);
  // The tutorial's agent reads only this file, and `mandate mcp wrap` may leave a committed one as it is.
  await writeFile(path.join(folder, '.gitignore'), '.mcp.json\n');
  // Inside the folder, so that the remote is deleted with it.
  const remote = path.join(folder, '.git', 'origin.git');
  await run('init', '--bare', '--initial-branch=main', remote);
  await run('config', 'user.name', 'Playground');
  await run('config', 'user.email', 'playground@example.org');
  await run('add', '.');
  await run('commit', '--message', 'Add the cart');
  await run('remote', 'add', 'origin', remote);
  await run('push', '--set-upstream', 'origin', 'main');
}

/** A playground installs nothing: it has a copy of `mandate-tools`, and uses the other packages of this Mandate. */
function redirectImport(_line: string, start: string, name: string): string {
  return `${start}${JSON.stringify(name === 'mandate/tools' ? './mandate-tools.mjs' : import.meta.resolve(name))};`;
}
