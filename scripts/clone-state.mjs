// Uses modification times to tell whether a clone's dependencies and build are up to date.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

// The last files that an installation and a build write.
const INSTALLED = 'node_modules/.package-lock.json';
const BUILT = 'dist/cli/help.json';

const SOURCE_FOLDERS = ['src', 'packages', 'scripts'];
const BUILD_SETTINGS = ['package.json', 'tsconfig.json', 'tsconfig.build.json'];

/** @returns {boolean} */
export function needsInstall() {
  const hasBuildTools = existsSync('node_modules/esbuild');
  return !hasBuildTools || isOutdated(INSTALLED, ['package-lock.json']);
}

/** @returns {boolean} */
export function needsBuild() {
  const sources = SOURCE_FOLDERS.flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
  );
  // Deleting a file only changes the time of its folder.
  return isOutdated(BUILT, [INSTALLED, ...BUILD_SETTINGS, ...SOURCE_FOLDERS, ...sources]);
}

/**
 * @param {string} output
 * @param {string[]} inputs
 */
function isOutdated(output, inputs) {
  const writtenAt = readTime(output);
  return inputs.some((input) => readTime(input) > writtenAt);
}

/** @param {string} file */
function readTime(file) {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
