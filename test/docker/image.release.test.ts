// Runs the Docker recipes of docs/operations/deploy.md without a Docker engine.
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { ensureTemporal } from '../../src/dev/temporal-binary.ts';
import { buildImage, type Image } from './build-image.ts';
import { runContainer, type Container } from './run-container.ts';

const page = await readFile(new URL('../../docs/operations/deploy.md', import.meta.url), 'utf8');
const pageLines = page.replaceAll('\\\n', '').split('\n');
const START = findCommand('docker run --detach ');
const SHELL = findCommand('docker run --rm ');
const EXEC = 'docker exec mandate ';

const tools = await execa('sh', ['-c', 'command -v debootstrap && command -v bwrap'], { reject: false });
const canBuild = process.getuid?.() === 0 && !tools.failed;
if (!canBuild)
  process.stderr.write('\nNOT RUN: the tests of the Docker image, which need root, debootstrap and bubblewrap.\n');

let folder: string;
let testFolder: string;
let image: Image;

describe.skipIf(!canBuild)('the Docker image', () => {
  beforeAll(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'mandate-image-'));
    // In tests, the variable can name a launcher script, which wouldn't work in the image.
    const env = { ...process.env, TEMPORAL_CLI_PATH: '' };
    const temporal = await ensureTemporal({
      env,
      cacheFolder: getCacheFolder(env),
      ignoresPath: true,
      onProgress: () => {},
    });
    image = await buildImage(folder, temporal.path);
  });
  beforeEach(async () => {
    testFolder = await mkdtemp(path.join(folder, 'test-'));
  });
  afterAll(() => rm(folder, { recursive: true, force: true }));

  it("includes Temporal's license", async () => {
    expect(await readFile(path.join(image.root, 'opt/temporal/LICENSE'), 'utf8')).toContain('Temporal Technologies');
  });

  it('starts offline on a new volume, and passes its health check', async () => {
    const server = await startServer();

    expect(server.readLog()).toContain('https://mandate.example.org/sign-in#');
    await expect(server.checkHealth()).resolves.toBeDefined();
  });

  it('listens on all addresses at the published port', async () => {
    const [, port] = /--publish \S+:(\d+) /.exec(START) ?? [];
    const server = await startServer();

    // A server that only listens on 127.0.0.1 refuses this connection.
    await expect(server.exec(`bash -c ': < /dev/tcp/127.0.0.2/${port}'`)).resolves.toBe('');
  });

  it.each([
    ['with --init', START],
    ['as process 1', START.replace(' --init ', ' ')],
  ])('stops cleanly on SIGTERM %s', async (_, commandLine) => {
    const server = await startServer(commandLine);

    expect(await server.kill('SIGTERM')).toBe(0);
  });

  it('keeps its data when a killed container is replaced', async () => {
    const first = await startServer();
    const asOperator = await addAgentKey(first);

    await first.kill('SIGKILL');
    const second = await startServer();

    expect(await second.exec(`${asOperator} mandate keys list`)).toContain('support');
  });

  it('lets a second container on the volume wait, and then take over', async () => {
    const first = await startServer();
    const second = await run(START);
    await second.waitForLog('Waiting for the other Mandate process');
    await expect(second.checkHealth()).rejects.toMatchObject({ exitCode: 1 });

    await first.kill('SIGTERM');

    await second.waitForLog('Ready.');
    await expect(second.checkHealth()).resolves.toBeDefined();
  });

  it('backs up a running server on two nights in a row', async () => {
    const script = pageLines.filter((line) => line.startsWith(EXEC)).map((line) => line.slice(EXEC.length));
    const [, copied = ''] = /mandate:(\S+)/.exec(findCommand('docker cp ')) ?? [];
    const server = await startServer();

    for (const command of [...script, ...script]) await server.exec(command);

    expect(await readdir(path.join(server.root, copied, 'data'))).toEqual(
      expect.arrayContaining(['mandate.db', 'temporal.db']),
    );
  });

  it('restores from another container only once the server is gone', async () => {
    const server = await startServer();
    const asOperator = await addAgentKey(server);
    const backup = await run(`${SHELL} -c 'mandate backup /backups/move'`);
    expect(await backup.exitCode).toBe(0);
    // Otherwise, the existing database would be reason enough to refuse.
    await server.exec('rm "$MANDATE_DATA"/mandate.db*');

    const refused = await run(`${SHELL} -c 'mandate restore /backups/move'`);
    expect(await refused.exitCode).not.toBe(0);
    expect(refused.readLog()).toContain('Mandate is running');

    await server.kill('SIGKILL');
    const restore = await run(`${SHELL} -c 'mandate restore /backups/move'`);
    expect(await restore.exitCode).toBe(0);
    const restored = await startServer();
    expect(await restored.exec(`${asOperator} mandate keys list`)).toContain('support');
  });
});

function findCommand(start: string): string {
  const command = pageLines.find((line) => line.startsWith(start));
  if (command === undefined) throw new Error(`The page has no command that starts with "${start}".`);
  return command;
}

async function run(commandLine: string): Promise<Container> {
  const container = await runContainer(image, testFolder, commandLine);
  onTestFinished(async () => void (await container.kill('SIGKILL')));
  return container;
}

async function startServer(commandLine: string = START): Promise<Container> {
  const server = await run(commandLine);
  await server.waitForLog('Ready.');
  return server;
}

/** Creates the key "support", and returns the variable that lets a command run as the operator. */
async function addAgentKey(server: Container): Promise<string> {
  const [token] = /mdt_[\w-]+/.exec(await server.exec('mandate tokens create ada --recover')) ?? [];
  const asOperator = `MANDATE_TOKEN=${token}`;
  await server.exec(`${asOperator} mandate keys create support`);
  return asOperator;
}
