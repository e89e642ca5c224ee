import { createHmac, randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { createMandate, type Mandate } from '../../src/client.ts';
import { readConfigFile } from '../../src/config/file.ts';
import { createIncomingOptions } from '../../src/server/incoming.ts';
import { startPageServer } from '../../src/server/server.ts';
import type { PageEvent } from '../../src/server/log.ts';
import { startFakeStatuses, type FakeStatuses } from './fake-statuses.ts';
import { startMandate, type Mandate as Workers } from './mandate.ts';
import { until } from './until.ts';

interface Delivery {
  readonly status: number;
  readonly answer: {
    readonly runs: readonly string[];
    readonly skipped?: readonly { readonly filter: string; readonly reason: string }[];
    readonly error?: string;
  };
}

interface DeliveryOptions {
  /** Default: `pull_request`. */
  readonly type?: string;
  readonly id?: string;
  readonly secret?: string;
  /** Uses the content type that GitHub preselects. */
  readonly isForm?: boolean;
}

/** Mandate with its page, between events of GitHub and a server that takes commit statuses as GitHub does. */
export interface GithubWorld {
  readonly library: Mandate;
  readonly workers: Workers;
  readonly github: FakeStatuses;
  /** The log of the page. */
  readonly logged: readonly PageEvent[];
  /** Signs and delivers an event. */
  deliver(event: object, options?: DeliveryOptions): Promise<Delivery>;
  /** Delivers an event, and waits for the request of its run. */
  open(event: object, options?: DeliveryOptions): Promise<{ readonly runId: string; readonly requestId: string }>;
  requestOf(runId: string): Promise<string>;
  close(): Promise<void>;
}

const SECRET = 'a secret of this test';

/** `files` are written to a new folder; one of them is the configuration file `mandate.yaml`. */
export async function startGithubWorld(
  files: Readonly<Record<string, string>>,
  env: Readonly<Record<string, string>> = {},
): Promise<GithubWorld> {
  const github = await startFakeStatuses();
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-events-'));
  for (const [name, text] of Object.entries(files)) await writeFile(path.join(folder, name), text);
  const workers = await startMandate({
    env: { MANDATE_GITHUB_URL: github.url, MANDATE_GITHUB_STATUS_TOKEN: github.token, ...env },
  });
  const { store, client, config } = workers;
  const events = { ...readConfigFile(path.join(folder, 'mandate.yaml')).events, githubSecret: SECRET };
  const library = createMandate(client);
  const incoming = await createIncomingOptions({ ...config, events }, { client, store, mandate: library });
  const logged: PageEvent[] = [];
  const options = {
    store,
    mandate: library,
    cancelStandingApproval: async () => undefined,
    operators: undefined,
    page: { url: 'https://mandate.example', proxies: [] },
    log: (event: PageEvent) => void logged.push(event),
    ...incoming,
  };
  const server = await startPageServer(options, '127.0.0.1', 0);
  const world: GithubWorld = {
    library,
    workers,
    github,
    logged,
    async deliver(event, { type = 'pull_request', id = randomUUID(), secret = SECRET, isForm = false } = {}) {
      const payload = JSON.stringify(event);
      const body = isForm ? new URLSearchParams({ payload }).toString() : payload;
      const response = await fetch(`http://127.0.0.1:${server.port}/events/github`, {
        method: 'POST',
        body,
        headers: {
          'content-type': isForm ? 'application/x-www-form-urlencoded' : 'application/json',
          'x-github-event': type,
          'x-github-delivery': id,
          'x-hub-signature-256': `sha256=${createHmac('sha256', secret).update(body).digest('hex')}`,
        },
      });
      return { status: response.status, answer: (await response.json()) as Delivery['answer'] };
    },
    async open(event, how) {
      const { answer } = await world.deliver(event, how);
      const [runId] = answer.runs;
      if (runId === undefined) throw new Error(JSON.stringify(answer));
      return { runId, requestId: await world.requestOf(runId) };
    },
    requestOf: (runId) =>
      until('the request', async () => {
        const { endedAt, waitingForRequests } = await library.show(runId);
        if (endedAt !== undefined) throw new Error(JSON.stringify(await library.result(runId)));
        return waitingForRequests[0];
      }),
    async close() {
      await server.close();
      await workers.stop();
      await github.close();
      await rm(folder, { recursive: true, force: true });
    },
  };
  return world;
}
