import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ensureTemporal } from '../../src/dev/temporal-binary.ts';
import { readCachedPin } from '../../src/dev/temporal-pin.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { runScript } from '../support/child-script.ts';
import { fakeCondaManager, fakeGo } from '../support/fake-programs.ts';
import { until } from '../support/until.ts';

let folder: string;
let env: NodeJS.ProcessEnv;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mandate-cache-'));
  const [closedPort] = await findFreePorts(1);
  env = { PATH: join(folder, 'bin'), HOME: folder, HTTPS_PROXY: `http://127.0.0.1:${closedPort}` };
  await fakeGo(join(folder, 'bin'));
});
afterEach(() => rm(folder, { recursive: true }));

test('two processes that need the program at once install it once', async () => {
  const mayEnd = join(folder, 'may-end');
  await fakeCondaManager(join(folder, 'bin'), 'micromamba', { mayEnd });
  const script = `
    import { ensureTemporal } from '\${src}dev/temporal-binary.ts';
    const onProgress = (line) => console.error(line);
    const options = { env: ${JSON.stringify(env)}, cacheFolder: ${JSON.stringify(folder)}, onProgress };
    console.log(JSON.stringify(await ensureTemporal(options)));`;

  const running = [runScript(script), runScript(script)];
  let said = '';
  for (const { stderr } of running) stderr.on('data', (chunk) => (said += String(chunk)));
  await until('one to wait for the other', () =>
    said.includes('Waiting for another process that is installing temporal'),
  );
  await writeFile(mayEnd, '');
  const results = await Promise.all(running);

  const binaries = results.map((result) => JSON.parse(result.stdout) as { path: string; source: string });
  expect(binaries.map(({ source }) => source).sort()).toEqual(['cache', 'conda-forge']);
  expect(await readFile(join(folder, 'bin', 'installs.log'), 'utf8')).toMatch(/^micromamba .*\n$/);
  expect((await readdir(dirname(binaries[0]?.path ?? ''))).sort()).toEqual(['lock', 'temporal']);
});

test('does not wait for a killed builder', async () => {
  const path = join((await readCachedPin(folder)).versionCacheFolder, 'temporal');
  const holder = runScript(`
    import { mkdir } from 'node:fs/promises';
    import { withFileLock } from '\${src}dev/lock.ts';
    await withFileLock(${JSON.stringify(join(dirname(path), 'lock'))}, {}, async () => {
      await mkdir(${JSON.stringify(join(dirname(path), 'making', 'half'))}, { recursive: true });
      console.log('held');
      await new Promise((resolve) => setTimeout(resolve, 60_000));
    });`);
  await once(holder.stdout, 'data');
  const waited: string[] = [];
  const onProgress = (line: string): void => {
    waited.push(line);
    holder.kill('SIGKILL');
  };

  const binary = await ensureTemporal({ env, cacheFolder: folder, onProgress });

  expect(waited[0]).toMatch(/^Waiting for another process/);
  expect(binary).toMatchObject({ path, source: 'build' });
  expect((await readdir(dirname(path))).sort()).toEqual(['lock', 'temporal']);
});

test('an install that was interrupted ends, and leaves no program in the cache', async () => {
  const bin = join(folder, 'bin');
  await fakeCondaManager(bin, 'micromamba', { mayEnd: join(folder, 'never') });
  const { versionCacheFolder } = await readCachedPin(folder);
  const options = JSON.stringify({ env, cacheFolder: folder });
  const installer = runScript(`
    import { ensureTemporal } from '\${src}dev/temporal-binary.ts';
    await ensureTemporal({ ...${options}, onProgress: () => {} });`);
  const half = join(versionCacheFolder, 'making', 'micromamba', 'bin', 'temporal');
  await until('half a program', () => existsSync(half));
  installer.kill('SIGKILL');
  await installer;

  expect(existsSync(join(versionCacheFolder, 'temporal'))).toBe(false);
  await fakeCondaManager(bin, 'micromamba');
  const binary = await ensureTemporal({ env, cacheFolder: folder, onProgress: () => {} });

  expect(binary).toEqual({ path: join(versionCacheFolder, 'temporal'), source: 'conda-forge' });
  expect((await readdir(versionCacheFolder)).sort()).toEqual(['lock', 'temporal']);
});
