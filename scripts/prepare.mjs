// npm runs this script when it installs or packs a clone, and before it installs from a git address.
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';

const NO_BUILD_TOOLS = `Cannot build Mandate, because npm has not installed its build tools.
npm leaves them out for "npm install --global" of a folder or a git address, and with --omit=dev.
To install the command, clone the repository, and run this in the clone: npm run install:global`;

// The first `npx mandate` in a clone links the package into npm's folder and runs this script again while the user waits.
if (process.env.npm_command === 'exec' && existsSync(new URL('../dist/cli/help.json', import.meta.url))) process.exit();
// npm 10 runs this script for `npm pack` even with --ignore-scripts.
if (process.env.npm_command === 'pack' && process.env.npm_config_ignore_scripts === 'true') process.exit();

try {
  createRequire(import.meta.url).resolve('esbuild');
} catch {
  console.error(NO_BUILD_TOOLS);
  process.exit(1);
}
await import('./build.mjs');
