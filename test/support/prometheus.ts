import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { findFreePorts } from '../../src/dev/temporal-server.ts';

const INSTALLED = path.join(os.homedir(), '.cache', 'mandate-test-prometheus');
const INSTALL_MS = 240_000;

export interface Sample {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [number, string];
}

export interface Prometheus {
  /** Returns no samples while the server starts, and throws for an invalid query. */
  query(expression: string): Promise<Sample[]>;
  stop(): Promise<void>;
}

/** Returns the path of `prometheus` or `promtool`, and installs them if they are missing. */
export async function findPrometheus(program: 'prometheus' | 'promtool'): Promise<string> {
  const installed = path.join(INSTALLED, 'usr', 'bin', program);
  const works = async (file: string): Promise<boolean> =>
    (await execa(file, ['--version'], { reject: false })).exitCode === 0;
  if (await works(program)) return program;
  if (!(await works(installed))) await unpackFromDebian();
  if (await works(installed)) return installed;
  throw new Error(`These tests need ${program} in the PATH. Install Prometheus, or run: apt-get update`);
}

/** The package of conda-forge lacks promtool, and an installation of Debian's would start a service. */
async function unpackFromDebian(): Promise<void> {
  process.stderr.write("Unpacking Debian's prometheus, once\n");
  await mkdir(INSTALLED, { recursive: true });
  const options = { cwd: INSTALLED, reject: false, timeout: INSTALL_MS } as const;
  if (process.getuid?.() === 0) await execa('apt-get', ['update', '-q'], options);
  // Newer releases of Debian have promtool in a package of its own.
  for (const name of ['prometheus', 'promtool']) await execa('apt-get', ['download', '-q', name], options);
  for (const file of (await readdir(INSTALLED)).filter((name) => name.endsWith('.deb')))
    await execa('dpkg', ['--extract', file, '.'], options);
}

/** Starts a Prometheus server that reads the targets each second. */
export async function startPrometheus(targets: readonly string[], ruleFile: string): Promise<Prometheus> {
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-prometheus-'));
  const [port] = await findFreePorts(1);
  const file = path.join(folder, 'prometheus.yaml');
  const settings = {
    global: { scrape_interval: '1s', evaluation_interval: '1s' },
    rule_files: [ruleFile],
    scrape_configs: [{ job_name: 'mandate', static_configs: [{ targets }] }],
  };
  await writeFile(file, JSON.stringify(settings));
  const options = [`--config.file=${file}`, `--storage.tsdb.path=${folder}`, `--web.listen-address=127.0.0.1:${port}`];
  const server = execa(await findPrometheus('prometheus'), options, { reject: false, stdio: 'ignore' });
  return {
    async query(query) {
      const url = `http://127.0.0.1:${port}/api/v1/query?${new URLSearchParams({ query }).toString()}`;
      const response = await fetch(url).catch(() => undefined);
      if (response === undefined || response.status === 503) return [];
      if (!response.ok) throw new Error(`${query}: ${await response.text()}`);
      return ((await response.json()) as { data: { result: Sample[] } }).data.result;
    },
    async stop() {
      server.kill('SIGKILL');
      await server;
      await rm(folder, { recursive: true });
    },
  };
}
