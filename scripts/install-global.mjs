// `npm run install:global`: builds this clone, and installs it as the command `mandate`. It installs a tarball, because
// npm would only link to a folder, and the command would break with each `git checkout` there.
import { spawnSync } from 'node:child_process';
import { needsBuild, needsInstall } from './clone-state.mjs';

const { npm_execpath: npm, npm_package_version: version } = process.env;
const tarball = `./mandate-${version}.tgz`;

// `npm ci` also builds. With NODE_ENV=production, npm would leave out the build tools.
if (needsInstall()) runNpm('ci', '--include=dev');
else if (needsBuild()) runNpm('run', 'build');
runNpm('pack', '--ignore-scripts', '--loglevel=warn');
runNpm('install', '--global', tarball);
console.log(`Mandate ${version} is installed. Start with: mandate --help`);

function runNpm(...args) {
  console.log(`> npm ${args.join(' ')}`);
  // On Windows, `npm` is a batch file, which Node cannot start without a shell.
  const { status } = spawnSync(process.execPath, [npm, ...args], { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}
