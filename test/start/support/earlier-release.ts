import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { ONLINE } from '../../support/registries.ts';
import { buildPinnedTemporal } from './pinned-temporal.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

/** Builds a commit of this repository in an empty folder, and returns the paths of its `mandate` and `temporal`. */
export async function installRelease(commit: string, folder: string): Promise<{ mandate: string; temporal: string }> {
  const archive = path.join(folder, 'source.tar');
  await execa({ cwd: ROOT })`git archive --output ${archive} ${commit}`;
  await execa({ cwd: folder })`tar -xf ${archive}`;
  await execa({ cwd: folder, env: ONLINE })`npm ci --prefer-offline --no-audit --no-fund`;
  return { mandate: path.join(folder, 'bin', 'mandate.js'), temporal: await buildPinnedTemporal(folder) };
}
