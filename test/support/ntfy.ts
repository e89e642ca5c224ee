import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { inject } from 'vitest';
import { parse } from 'yaml';
import { spawnProcessEndingWithParent } from '../../src/dev/temporal-process.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { until } from './until.ts';

/** A message as the ntfy app shows it. */
export interface PhoneMessage {
  readonly id: string;
  readonly sequence_id?: string;
  readonly title?: string;
  readonly message: string;
  readonly actions?: readonly {
    readonly action: string;
    readonly label: string;
    readonly url: string;
    readonly method?: string;
    readonly body?: string;
  }[];
}

/** A real ntfy server, set up as `docs/guides/notifications.md` says. */
export interface Ntfy {
  readonly url: string;
  readonly token: string;
  /** Everything that the server has for a phone. */
  messages(topic: string): Promise<PhoneMessage[]>;
  /** Sends the request of a button, as the app does. */
  tap(message: PhoneMessage, label: string): Promise<void>;
  stop(): Promise<void>;
  start(): Promise<void>;
  remove(): Promise<void>;
}

const TOKEN = 'tk_testtesttesttesttesttesttest1';
// The output of `ntfy user hash` for an unused password.
const PASSWORD_HASH = '$2a$10$Q/8PMibLfXLRTRNx1x2Y9ewokmypRQMW5beeJ2cAurPK8iaPNhY0a';

/** Starts the program that `ntfy-notice.ts` has found. */
export async function startNtfy(): Promise<Ntfy> {
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-ntfy-'));
  const [port = 0] = await findFreePorts(1);
  const url = `http://127.0.0.1:${port}`;
  const config = path.join(folder, 'server.yml');
  const manual = await readFile(new URL('../../docs/guides/notifications.md', import.meta.url), 'utf8');
  const [, documented = ''] = /```yaml\n(base-url: .*?)```/s.exec(manual) ?? [];
  const local = documented
    .replaceAll('/var/lib/ntfy', folder)
    .replace('HASH', () => PASSWORD_HASH)
    .replace('TOKEN', TOKEN);
  // Tests send nothing to the public server.
  const { 'upstream-base-url': _upstream, ...own } = parse(local) as Record<string, unknown>;
  const settings = {
    ...own,
    'base-url': url,
    'listen-http': `127.0.0.1:${port}`,
    'visitor-request-limit-exempt-hosts': '127.0.0.1',
    'web-root': 'disable',
  };
  // JSON is YAML.
  await writeFile(config, JSON.stringify(settings));
  let server: Awaited<ReturnType<typeof spawnProcessEndingWithParent>> | undefined;
  const ntfy: Ntfy = {
    url,
    token: TOKEN,
    async messages(topic) {
      const response = await fetch(`${url}/${topic}/json?poll=1&since=all`);
      if (!response.ok) throw new Error(`ntfy answered ${response.status}: ${await response.text()}`);
      const lines = (await response.text()).split('\n').filter((line) => line !== '');
      return lines.map((line) => JSON.parse(line) as PhoneMessage);
    },
    async tap({ actions = [] }, label) {
      const button = actions.find((each) => each.label === label);
      if (button === undefined) throw new Error(`The message has no button ${label}.`);
      const { url: to, method = 'POST', body = '' } = button;
      const response = await fetch(to, { method, body });
      if (!response.ok) throw new Error(`The button got ${response.status}: ${await response.text()}`);
    },
    async start() {
      const starting = await spawnProcessEndingWithParent(inject('ntfy'), ['serve', '--config', config]);
      server = starting;
      await until('ntfy to answer', async () => {
        if (starting.hasEnded()) throw new Error(`ntfy ended: ${await starting.lastLines()}`);
        return fetch(`${url}/v1/health`).then(
          ({ ok }) => ok,
          () => false,
        );
      });
    },
    async stop() {
      await server?.stop();
    },
    async remove() {
      await server?.stop();
      await rm(folder, { recursive: true, force: true });
    },
  };
  await ntfy.start();
  return ntfy;
}
