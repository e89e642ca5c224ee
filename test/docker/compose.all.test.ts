import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { parseDraftKeys } from '../../src/activities/dispatch/draft-keys.ts';
import { readConfig } from '../../src/config/config.ts';
import { readConfigFile } from '../../src/config/file.ts';
import { CALLS_QUEUE } from '../../src/contract/ids.ts';

interface Service {
  readonly image: string;
  readonly build?: string;
  readonly pull_policy?: string;
  readonly configs?: readonly { readonly target: string }[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly volumes?: readonly string[];
  readonly secrets?: readonly string[];
  readonly command?: readonly string[];
  readonly ports?: readonly string[];
  readonly healthcheck?: { readonly test: readonly string[] };
  readonly logging?: { readonly driver: string; readonly options: Readonly<Record<string, string>> };
  readonly stop_grace_period?: string;
  readonly depends_on?: Readonly<Record<string, unknown>>;
}

interface Compose {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes: Readonly<Record<string, unknown>>;
  readonly configs: { readonly mandate: { readonly file: string } };
  readonly secrets: Readonly<Record<string, { readonly file: string }>>;
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const text = await readFile(path.join(ROOT, 'docker-compose.yml'), 'utf8');
const compose = parse(text, { merge: true }) as Compose;
const services = Object.entries(compose.services);
const roles = services.filter(([, { image }]) => image === 'mandate:local');

let secretsFolder: string;
beforeAll(async () => {
  secretsFolder = await mkdtemp(path.join(tmpdir(), 'mandate-secrets-'));
  await execa(path.join(ROOT, 'deploy/make-secrets.sh'), [secretsFolder]);
});
afterAll(() => rm(secretsFolder, { recursive: true }));

describe('docker-compose.yml', () => {
  it('fits the compose specification', async () => {
    const schema = JSON.parse(await readFile(new URL('compose-spec.json', import.meta.url), 'utf8')) as object;
    const ajv = new Ajv2020({ strict: false, validateFormats: false, allErrors: true });

    ajv.validate(schema, compose);

    expect(ajv.errors ?? []).toEqual([]);
  });

  it.each(services)('pins the image of %s to a version, or builds it here', (_, { image, pull_policy }) => {
    expect(image).toMatch(pull_policy === 'never' ? /^mandate:local$/ : /:v?\d+(\.\d+)+(-[a-z]+)?$/);
  });

  it.each(services)('rotates the log of %s', (_, { logging }) => {
    expect(logging).toEqual({ driver: 'json-file', options: { 'max-size': '20m', 'max-file': '5' } });
  });

  it('builds the image once, in the service that all roles wait for', () => {
    expect(services.filter(([, { build }]) => build !== undefined).map(([name]) => name)).toEqual(['mandate-migrate']);
    for (const [, { depends_on }] of roles.filter(([name]) => !['mandate-migrate', 'mandate-backup'].includes(name)))
      expect(depends_on).toHaveProperty('mandate-migrate');
  });

  it('backs up without migrating first', () => {
    expect(Object.keys(compose.services['mandate-backup']?.depends_on ?? {})).toEqual(['postgresql']);
  });

  it.each(['mandate-worker', 'mandate-page'])('gives the command line the channels of %s', (name) => {
    const own = ['MANDATE_MAX_CACHED_WORKFLOWS', 'MANDATE_METRICS', 'MANDATE_HEALTH'];
    const given = Object.entries(compose.services[name]?.environment ?? {});
    const isShared = (variable: string) => !own.includes(variable) && !/^AWS_|_API_KEY$/.test(variable);
    const settings = Object.fromEntries(given.filter(([variable]) => isShared(variable)));

    expect(compose.services['mandate']?.environment).toMatchObject(settings);
  });

  it.each(['mandate', 'mandate-page', 'mandate-agents'])('lets %s find pipelines by relative paths', async (name) => {
    const { environment = {}, configs, volumes } = compose.services[name] ?? {};
    const folder = path.posix.dirname(environment['MANDATE_CONFIG'] ?? '');

    expect(configs).toMatchObject([{ target: environment['MANDATE_CONFIG'] }]);
    expect(volumes).toContain(`./deploy/pipelines:${folder}/pipelines:ro`);
    expect(await readFile(path.join(ROOT, 'Dockerfile'), 'utf8')).toMatch(
      new RegExp(`WORKDIR ${folder}\n(COPY .*\n)*COPY examples examples`),
    );
  });

  it('lets the worker read the files that its messages show', () => {
    expect(compose.services['mandate-worker']?.volumes).toContain('artifacts:/var/lib/mandate/artifacts:ro');
  });

  it.each(services)('mounts only existing files into %s', async (_, { volumes = [], secrets = [] }) => {
    const sources = volumes.map((volume) => volume.split(':')[0] ?? '');

    for (const source of sources.filter((each) => each.startsWith('.'))) {
      expect((await stat(path.join(ROOT, source))).isFile()).toBe(path.extname(source) !== '');
    }
    for (const source of sources.filter((each) => !each.startsWith('.')))
      expect(compose.volumes).toHaveProperty(source);
    for (const secret of secrets) expect(compose.secrets).toHaveProperty(secret);
  });

  it.each(services)('lets %s depend only on existing services', (_, { depends_on = {} }) => {
    for (const service of Object.keys(depends_on)) expect(compose.services).toHaveProperty(service);
  });

  it.each(roles)('gives %s an environment that Mandate can use', (name, { environment = {}, secrets = [] }) => {
    const given = Object.entries(environment).map(([name, value]) => [name, inside(value, secrets)]);

    const config = readConfig(Object.fromEntries(given) as Record<string, string>);

    // The role that reads mail and the codec have no database.
    const database = /mail|codec/.test(name)
      ? /^none$/
      : /^postgres:\/\/mandate:[0-9a-f]{48}@postgresql:5432\/mandate$/;
    expect(config.databaseUrl ?? 'none').toMatch(database);
  });

  it('serves the page where its health is asked for, and where people are told that it is', async () => {
    const { command, ports, healthcheck } = compose.services['mandate-page'] ?? {};
    const { page } = readConfigFile(path.join(ROOT, 'deploy/mandate.yaml'));

    expect(command).toEqual(['serve', '--listen', '0.0.0.0:8320']);
    expect(healthcheck?.test.join(' ')).toContain('health http://127.0.0.1:8320');
    expect(ports).toEqual(['127.0.0.1:8320:8320']);
    expect(page.url).toBe('http://127.0.0.1:8320');
  });

  it('gives the draft keys only to the executor', () => {
    const holders = services.filter(([, { secrets = [] }]) => secrets.includes('draft_keys')).map(([name]) => name);

    expect(holders).toEqual(['mandate-executor']);
  });

  it('runs the programs of agents as a user of the image who cannot read the secret beside them', async () => {
    const { environment = {}, secrets = [] } = compose.services['mandate-agents'] ?? {};
    const dockerfile = await readFile(path.join(ROOT, 'Dockerfile'), 'utf8');

    expect(environment['MANDATE_AGENT_USER']).toBe('10001:10001');
    expect(dockerfile).toContain('useradd --uid 10001 ');
    expect(dockerfile).toContain('--mode=711 /var/lib/mandate ');
    for (const secret of secrets) expect((await stat(path.join(secretsFolder, secret))).mode & 0o777).toBe(0o600);
  });

  it('waits for the longest effect and its settlement', () => {
    const graceOf = (service: string): number =>
      Number.parseInt(compose.services[service]?.stop_grace_period ?? '', 10);

    expect(compose.services['mandate-executor']?.stop_grace_period).toMatch(/^\d+s$/);
    expect(graceOf('mandate-executor')).toBeGreaterThan(3_600 + 15);
    expect(graceOf('mandate-worker')).toBeGreaterThan(90);
  });

  it('opens ports on this machine only', () => {
    const open = services.flatMap(([, { ports = [] }]) => ports);

    expect(open.filter((port) => !port.startsWith('127.0.0.1:'))).toEqual([]);
  });
});

describe('deploy/temporal-dynamic-config.yaml', () => {
  it('writes the copies of calls to one partition, and keeps reading all partitions', async () => {
    const settings: unknown = parse(await readFile(path.join(ROOT, 'deploy/temporal-dynamic-config.yaml'), 'utf8'));

    expect(settings).toMatchObject({
      'matching.numTaskqueueWritePartitions': [{ value: 1, constraints: { taskQueueName: CALLS_QUEUE } }],
    });
    expect(Object.keys(settings as object)).not.toContain('matching.numTaskqueueReadPartitions');
  });
});

describe('deploy/make-secrets.sh', () => {
  it('makes every secret that docker-compose.yml hands over, in a folder that is closed to others', async () => {
    const handedOver = Object.entries(compose.secrets);

    expect(handedOver.map(([, { file }]) => file)).toEqual(handedOver.map(([name]) => `./deploy/secrets/${name}`));
    expect((await readdir(secretsFolder)).sort()).toEqual(handedOver.map(([name]) => name).sort());
    expect((await stat(secretsFolder)).mode & 0o777).toBe(0o700);
  });

  it('makes draft keys that the executor takes', async () => {
    const keys = await readFile(path.join(secretsFolder, 'draft_keys'), 'utf8');

    expect(() => parseDraftKeys(keys.trim())).not.toThrow();
  });

  it('keeps existing secrets', async () => {
    const before = await contents();

    await execa(path.join(ROOT, 'deploy/make-secrets.sh'), [secretsFolder]);

    expect(await contents()).toEqual(before);
  });
});

describe('Dockerfile', () => {
  it('pins its images to a version of Node 26 and does not run as root', async () => {
    const lines = (await readFile(path.join(ROOT, 'Dockerfile'), 'utf8')).split('\n');

    const images = lines.filter((line) => line.startsWith('FROM ')).map((line) => line.split(' ')[1]);

    expect(new Set(images)).toEqual(new Set([expect.stringMatching(/^node:26\.\d+\.\d+-bookworm-slim$/)]));
    expect(lines.filter((line) => line.startsWith('USER '))).toEqual(['USER 1000:1000']);
  });

  it('sets no volume, port or health check, which every Compose role would inherit', async () => {
    const dockerfile = await readFile(path.join(ROOT, 'Dockerfile'), 'utf8');

    expect(dockerfile).not.toMatch(/^\s*(VOLUME|EXPOSE|HEALTHCHECK)\b/im);
    expect(dockerfile).not.toMatch(/\bPORT\b/);
  });

  it('copies only existing files that .dockerignore allows', async () => {
    const lines = (await readFile(path.join(ROOT, 'Dockerfile'), 'utf8')).split('\n');
    const ignored = (await readFile(path.join(ROOT, '.dockerignore'), 'utf8')).split('\n');

    const copied = lines
      .filter((line) => line.startsWith('COPY ') && !line.includes('--from'))
      .flatMap((line) => line.split(' ').slice(1, -1));

    for (const source of copied) {
      await stat(path.join(ROOT, source));
      expect(ignored).toContain(source.startsWith('tsconfig') ? '!tsconfig*.json' : `!${source}`);
    }
  });
});

/** Returns a value as the container sees it, with the secrets of this test. */
function inside(value: string, secrets: readonly string[]): string {
  const interpolated = value.replaceAll(/\$\{\w+:-([^}]*)\}/g, '$1');
  if (interpolated === '/app/mandate.yaml') return path.join(ROOT, compose.configs.mandate.file);
  const secret = /^\/run\/secrets\/(\w+)$/.exec(interpolated)?.[1];
  if (secret === undefined) return interpolated;
  expect(secrets).toContain(secret);
  return path.join(secretsFolder, secret);
}

async function contents(): Promise<string[]> {
  const names = await readdir(secretsFolder);
  return Promise.all(names.map((name) => readFile(path.join(secretsFolder, name), 'utf8')));
}
