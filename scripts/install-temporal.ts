// Puts the pinned `temporal` program and its license into a folder. The Dockerfile runs this with Node 26.
import { chmod, copyFile, mkdir } from 'node:fs/promises';
import path from 'node:path';
import { getCacheFolder } from '../src/config/cache-folder.ts';
import { ensureTemporal } from '../src/dev/temporal-binary.ts';

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error('Usage: node scripts/install-temporal.ts FOLDER');

const binary = await ensureTemporal({
  env: process.env,
  cacheFolder: getCacheFolder(process.env),
  ignoresPath: true,
  onProgress: (line: string): void => void process.stderr.write(`${line}\n`),
});

const program = path.join(folder, 'temporal');
await mkdir(folder, { recursive: true });
await copyFile(binary.path, program);
// Root downloads the program, but any user may run the image.
await chmod(program, 0o755);
// Every copy must include the license, but the SDK only unpacks the program.
await copyFile(new URL('temporal-license.txt', import.meta.url), path.join(folder, 'LICENSE'));
