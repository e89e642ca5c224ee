import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { formatErrorForOutput } from '../../src/cli/errors.ts';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { ensureTemporal, type TemporalBinary } from '../../src/dev/temporal-binary.ts';
import { readCachedPin } from '../../src/dev/temporal-pin.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { fakeCondaManager, fakeGo, fakeTemporal } from '../support/fake-programs.ts';

let folder: string;
let bin: string;
let cacheFolder: string;
let progress: string[];
let noRoute: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mandate-binary-'));
  bin = join(folder, 'bin');
  cacheFolder = join(folder, 'cache');
  await mkdir(bin);
  progress = [];
  const [closedPort] = await findFreePorts(1);
  noRoute = `http://127.0.0.1:${closedPort}`;
});
afterEach(() => rm(folder, { recursive: true }));

function resolveHere(env: NodeJS.ProcessEnv = {}, ignoresPath = false): Promise<TemporalBinary> {
  return ensureTemporal({
    env: { PATH: bin, HTTPS_PROXY: noRoute, HOME: folder, ...env },
    cacheFolder,
    ignoresPath,
    onProgress: (line) => progress.push(line),
  });
}

test('TEMPORAL_CLI_PATH comes before everything else', async () => {
  await fakeTemporal(bin);
  const path = await fakeTemporal(join(folder, 'mine'), 'temporal version 0.0.0-DEV (Server 1.32.0, UI 2.51.0)');

  const binary = await resolveHere({ TEMPORAL_CLI_PATH: path });

  expect(binary).toEqual({ path, source: 'TEMPORAL_CLI_PATH' });
});

test('rejects an invalid TEMPORAL_CLI_PATH although other programs are installed', async () => {
  await fakeTemporal(bin);
  const silent = await fakeTemporal(join(folder, 'mine'), 'hello');

  const missing = await resolveHere({ TEMPORAL_CLI_PATH: join(folder, 'nothing') }).catch((error: unknown) => error);

  expect(formatErrorForOutput(missing, false).text).toMatch(
    /^mandate: Can't use TEMPORAL_CLI_PATH ".*nothing": the program does not exist\. Point it .* install one\.$/,
  );
  await expect(resolveHere({ TEMPORAL_CLI_PATH: silent })).rejects.toThrow(/does not print the version of its server/);
});

test.each(['1.29.4', '1.30.1', '0.31.0'])(
  'server %s is too old, on the PATH and in TEMPORAL_CLI_PATH',
  async (server) => {
    const path = await fakeTemporal(bin, `temporal version 1.6.2 (Server ${server}, UI 2.45.0)`);
    await fakeGo(bin);

    expect(await resolveHere()).toMatchObject({ source: 'build' });
    await expect(resolveHere({ TEMPORAL_CLI_PATH: path })).rejects.toThrow(
      `Temporal server ${server}, but Mandate needs 1.31 or newer`,
    );
  },
);

test('the pinned program in the cache comes before the one on the PATH', async () => {
  await fakeTemporal(bin);
  const path = join((await readCachedPin(cacheFolder)).versionCacheFolder, 'temporal');
  await fakeTemporal(join(path, '..'), 'temporal version 1.8.2 (Server 1.31.2, UI 2.50.1)');

  const binary = await resolveHere();

  expect(binary).toEqual({ path, source: 'cache' });
});

test('the program on the PATH comes before fetching one', async () => {
  await fakeTemporal(bin);
  await fakeGo(bin);

  const binary = await resolveHere();

  expect(binary).toEqual({ path: 'temporal', source: 'PATH' });
});

test("a team's server fetches the pinned program although the PATH has another", async () => {
  await fakeTemporal(bin);
  await fakeGo(bin);

  expect(await resolveHere({}, true)).toMatchObject({ source: 'build' });
});

test('a program that a distribution built without its version is judged by its server', async () => {
  await fakeTemporal(bin, 'temporal version 0.0.0-DEV (Server 1.31.0, UI 2.49.1)');

  expect(await resolveHere()).toEqual({ path: 'temporal', source: 'PATH' });
});

test('without a route a program is built with Go, and found in the cache the next time', async () => {
  await fakeTemporal(bin, 'temporal version 1.4.9 (Server 1.28.0, UI 2.30.0)');
  await fakeGo(bin);

  const built = await resolveHere();
  const found = await resolveHere();

  expect(built).toMatchObject({ source: 'build' });
  expect(found).toEqual({ ...built, source: 'cache' });
  expect(progress).toEqual([
    'Downloading the Temporal server from temporal.download (only the first time)',
    'Building temporal with Go, which takes minutes (only the first time)',
  ]);
});

test.each(['micromamba', 'mamba', 'conda', 'pixi'] as const)(
  '%s installs the program from conda-forge before Go builds one',
  async (manager) => {
    await fakeCondaManager(bin, manager);
    await fakeGo(bin);

    const installed = await resolveHere();

    expect(installed).toMatchObject({ source: 'conda-forge' });
    expect(await resolveHere()).toEqual({ ...installed, source: 'cache' });
    expect(progress.at(-1)).toBe(
      `Installing the Temporal server from conda-forge with ${manager} (only the first time)`,
    );
    expect(await readFile(join(bin, 'installs.log'), 'utf8')).toMatch(/ --channel conda-forge temporalio-cli>=1\.7\n$/);
  },
);

test('a package manager that fails or installs an old server is followed by the next way', async () => {
  await fakeCondaManager(bin, 'mamba', { says: 'temporal version 0.0.0-DEV (Server 1.30.1, UI 2.45.0)' });
  await fakeCondaManager(bin, 'conda', { says: 'broken' });
  await fakeGo(bin);

  expect(await resolveHere()).toMatchObject({ source: 'build' });
});

test('when nothing works the error says of each way why, and what to do', async () => {
  await fakeTemporal(bin, 'temporal version 1.4.9 (Server 1.28.0, UI 2.30.0)');

  const began = Date.now();
  const failure = resolveHere().then(
    () => 'it worked',
    (error: Error) => error.message,
  );

  const lines = (await failure).split('\n');
  expect(lines).toEqual([
    'Cannot start a Temporal server. Fix one of these problems:',
    expect.stringMatching(/- TEMPORAL_ADDRESS: not set\. Set TEMPORAL_ADDRESS to/),
    expect.stringMatching(/- TEMPORAL_CLI_PATH: not set\. Set TEMPORAL_CLI_PATH to/),
    expect.stringMatching(
      /- temporal on the PATH: the program contains Temporal server 1\.28\.0, but Mandate needs 1\.31 or newer\. Install a newer `temporal`/,
    ),
    expect.stringMatching(
      /- download by Temporal's SDK: the installation failed: temporal\.download cannot be reached: connect ECONNREFUSED .*\. Allow/,
    ),
    expect.stringMatching(/- conda-forge: none of micromamba, mamba, conda, pixi is on the PATH\. Install/),
    expect.stringMatching(/- build with Go: there is no `go` on the PATH\. Install Go 1\.26\.\d or newer/),
  ]);
  expect(Date.now() - began).toBeLessThan(60_000);
});

test.each([
  ['refuses', (socket: Socket) => socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')],
  ['never answers', () => undefined],
])('a proxy that %s the download delays the next way by seconds only', async (_, answer) => {
  await fakeGo(bin);
  const sockets: Socket[] = [];
  const proxy = createServer((socket) => {
    sockets.push(socket.on('error', () => {}));
    socket.once('data', () => answer(socket));
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  const began = Date.now();

  const env = { HTTPS_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` };
  const binary = await resolveHere(env);
  for (const socket of sockets) socket.destroy();
  proxy.close();

  expect(sockets).toHaveLength(1);
  expect(binary.source).toBe('build');
  expect(Date.now() - began).toBeLessThan(30_000);
});

test.each([
  ['407 Proxy Authentication Required', /^[^\n]*proxy requires a valid login \(HTTP 407\)\. Set HTTPS_PROXY [^\n]*$/],
  ['403 Forbidden', /temporal\.download cannot be reached: the proxy answered 403\./],
])('names the cause if a proxy answers %s, and not its password', async (status, cause) => {
  const proxy = createServer((socket) => {
    socket.on('error', () => {}).once('data', () => socket.end(`HTTP/1.1 ${status}\r\n\r\n`));
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));

  const env = { HTTPS_PROXY: `http://ana:expired-password@127.0.0.1:${(proxy.address() as AddressInfo).port}` };
  const failure = await resolveHere(env).catch((error: Error) => error.message);
  proxy.close();

  expect(failure).toMatch(cause);
  expect(failure).not.toContain('expired-password');
});

test('the cache is where the environment or the platform says', () => {
  expect(getCacheFolder({ MANDATE_CACHE: '/a', XDG_CACHE_HOME: '/b' })).toBe('/a');
  expect(getCacheFolder({ XDG_CACHE_HOME: '/b' })).toBe(join('/b', 'mandate'));
  expect(getCacheFolder({})).toMatch(/mandate$/);
});
