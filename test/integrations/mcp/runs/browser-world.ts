import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { inject } from 'vitest';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { runHosted } from '../../../cli/support/hosts.ts';
import { listProcessesIn } from '../../../support/processes.ts';
import { until } from '../../../support/until.ts';
import { ANA, type Run } from '../../../workflows/workflow-agent/world.ts';
import { installPlaywrightServer } from '../support/real-servers.ts';
import { act, CrmWorld } from './crm-world.ts';

const ACTIONS = ['browser_navigate', 'browser_click'];
const OFFLINE = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-proxy-server',
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
];

/** Workflow agents with Playwright's MCP server, and a site on which each customer's page has a button "Close". */
export class BrowserWorld extends CrmWorld {
  /** The customers whose accounts were closed, in order. */
  readonly closed: string[] = [];
  /** Runs before the site sends a customer's page. */
  private readonly onVisit = new Map<string, () => Promise<unknown>>();
  private readonly home = mkdtempSync(path.join(os.tmpdir(), 'browser-'));
  private readonly site = createServer((request, response) => void this.serve(request, response));

  /** Starts no executor. */
  async openBrowser(): Promise<void> {
    await once(this.site.listen(0, '127.0.0.1'), 'listening');
    const { home } = this;
    const launchOptions = {
      executablePath: inject('chromium'),
      args: OFFLINE,
      // Chromium's sandbox doesn't start as root.
      chromiumSandbox: process.getuid?.() !== 0,
    };
    const options = path.join(home, 'playwright.json');
    writeFileSync(options, JSON.stringify({ browser: { browserName: 'chromium', launchOptions } }));
    const browser = {
      command: [process.execPath, await installPlaywrightServer(), '--headless', '--isolated', '--config', options],
      env: { HOME: home, XDG_CACHE_HOME: home, TMPDIR: home },
      actions: ACTIONS,
    };
    writeFileSync(path.join(home, 'mandate.yaml'), JSON.stringify({ mcp: { browser } }));
    const env = { PATH: process.env['PATH'], HOME: home, MANDATE_DATA: path.join(home, 'data') };
    const { exitCode, stderr } = await runHosted(['mcp', 'pin'], env, home);
    if (exitCode !== 0) throw new Error(stderr);

    const files = {
      [PINS_FILE]: readFileSync(path.join(home, PINS_FILE), 'utf8'),
      'mandate.rules.yaml': 'version: 2\nallow: [{ tool: "browser/*" }]\n',
    };
    await this.open({ config: { mcp: { browser } }, files, roles: ['worker'] });
    await this.startWorker();
  }

  override async close(): Promise<void> {
    await super.close();
    this.site.close();
    rmSync(this.home, { recursive: true });
  }

  /** Approves the plan "open the customer, click Close", and pauses its run between the two steps. */
  async startBetweenSteps(name: string): Promise<Run> {
    const actions = ACTIONS.map((tool) => ({ kind: `browser/${tool}`, approval: 'rules' as const }));
    const run = await this.start({
      stage: { actions, plan: { agent: true, exact: true, replan: true, approval: ANA } },
    });
    const url = `http://127.0.0.1:${(this.site.address() as AddressInfo).port}/${name}`;
    const steps = [
      act('browser/browser_navigate', { url }),
      act('browser/browser_click', { element: 'Close', target: 'button' }),
    ];
    this.onVisit.set(name, () => this.client.operate(run.id, { order: 'pause', by: 'olga' }));
    (await (await run.next()).step(...steps)).finish();
    await run.decide('approve');
    await this.waitForDeferral(run);
    this.onVisit.delete(name);
    return run;
  }

  async resume(run: Run): Promise<void> {
    await this.client.operate(run.id, { order: 'resume', by: 'olga' });
  }

  async listCodes(run: Run): Promise<string[]> {
    return (await this.listActions(run)).map((each) => each.errorCause?.code ?? each.status);
  }

  /** Returns the running servers, browsers and browsers' helpers. */
  listProcesses(): { pid: number; command: string }[] {
    return listProcessesIn(realpathSync(this.folder));
  }

  /** Returns the only browser, and the server that has started it. */
  findBrowser(): { browser: number; server: number } {
    const browsers = this.listProcesses().filter(({ command }) => /^(?!.*--type=).*--remote-debugging/.test(command));
    if (browsers.length !== 1) throw new Error(`${browsers.length} browsers are running.`);
    const browser = browsers[0]!.pid;
    return { browser, server: Number(execFileSync('ps', ['-o', 'ppid=', '-p', String(browser)])) };
  }

  /** An executor keeps one server for its checks, which never starts a browser. */
  async waitForProcesses(count: number): Promise<void> {
    await until(`${count} remaining processes`, () => this.listProcesses().length === count);
  }

  private async serve({ method, url = '' }: IncomingMessage, response: ServerResponse): Promise<void> {
    const name = url.slice(1);
    if (method === 'POST') this.closed.push(name);
    else await this.onVisit.get(name)?.();
    response.setHeader('content-type', 'text/html');
    response.end(`<h1>${name}</h1><form method="post"><button>Close</button></form>`);
  }
}
