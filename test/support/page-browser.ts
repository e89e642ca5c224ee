import { chromium, type BrowserContextOptions, type Page } from 'playwright-core';
import { expect, inject, onTestFinished } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { cancelStandingRequest } from '../../src/client/standing-approval.ts';
import type { ServerOptions } from '../../src/server/routes.ts';
import { startPageServer } from '../../src/server/server.ts';
import { createOneTimeSignInToken } from '../../src/server/sign-in/session.ts';
import { startMandate, type Mandate } from './mandate.ts';
import type { MandateOptions } from './open-mandate.ts';

export const PHONE: BrowserContextOptions = { viewport: { width: 390, height: 844 }, colorScheme: 'dark' };
export const DESK: BrowserContextOptions = { viewport: { width: 1280, height: 900 } };

// For a machine that is busy with other work.
const PATIENCE_MS = 120_000;

/** The page on a real Temporal server, and people with browsers. */
export interface PageInBrowser {
  readonly mandate: Mandate;
  /** Changes when the page restarts on another port. */
  readonly url: string;
  /** Starts the server again, by default on the same port. It stays down until `outage` has ended. */
  restart(options?: Partial<ServerOptions>, outage?: Promise<unknown>): Promise<void>;
  /** Opens a separate browser context without a session, until the test ends. */
  open(how?: BrowserContextOptions): Promise<Page>;
  /** Opens a path with a new session, by default the inbox. */
  signIn(person: string, how?: BrowserContextOptions, path?: string): Promise<Page>;
  stop(): Promise<void>;
}

interface BrowserOptions extends MandateOptions {
  readonly executablePath?: string;
  readonly browserArguments?: readonly string[];
  /** A Mandate that the caller has started, and stops. */
  readonly running?: Mandate;
}

export async function startPageInBrowser(
  people: readonly string[],
  { executablePath = inject('headlessShell'), browserArguments = [], running, ...options }: BrowserOptions = {},
): Promise<PageInBrowser> {
  const mandate = running ?? (await startMandate(options));
  const { store, client } = mandate;
  for (const id of people) {
    const person = { id, kind: 'person' as const, groups: [], email: null };
    await store.principals.add(person, { by: 'root', time: new Date().toISOString() });
  }
  const start = (port: number, more: Partial<ServerOptions> = {}) => {
    const cancelStandingApproval = (id: string) => cancelStandingRequest(client, id);
    return startPageServer(
      {
        store,
        mandate: createMandate(client),
        cancelStandingApproval,
        operators: undefined,
        log: () => undefined,
        ...more,
      },
      '127.0.0.1',
      port,
    );
  };
  let server = await start(0);
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox', ...browserArguments] });

  const open = async (how: BrowserContextOptions = DESK): Promise<Page> => {
    const context = await browser.newContext(how);
    // An open page loads itself again after each change, which would slow down all later tests.
    onTestFinished(() => context.close());
    const page = await context.newPage();
    page.setDefaultTimeout(PATIENCE_MS);
    return page;
  };
  return {
    mandate,
    get url() {
      return `http://127.0.0.1:${server.port}`;
    },
    async restart(more, outage) {
      const { port } = server;
      await server.close();
      await outage;
      server = await start(port, more);
    },
    open,
    async signIn(person, how, path = '/inbox') {
      const page = await open(how);
      const url = `http://127.0.0.1:${server.port}`;
      const form = { token: await createOneTimeSignInToken(person, store) };
      // The browser gets the cookie without showing the form, because each shown page costs processor time.
      const answer = await page.request.post(`${url}/sign-in`, { form, headers: { Origin: url }, maxRedirects: 0 });
      expect(answer.status()).toBe(303);
      await page.goto(`${url}${path}`);
      return page;
    },
    async stop() {
      await browser.close();
      await server.close();
      if (running === undefined) await mandate.stop();
    },
  };
}
