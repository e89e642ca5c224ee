import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import type { MandateOptions } from '../../../support/open-mandate.ts';
import { until } from '../../../support/until.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA, World, type Run } from '../../../workflows/workflow-agent/world.ts';
import { CRM_SETTINGS, pinCrm, readCrmCalls, type CrmCall, type RemoteCrm } from './crm.ts';

/** A name that no detector takes for a made-up ID. */
export const someone = () => randomUUID().replaceAll(/[\d-]/g, (each) => 'ghijklmnop'[Number(each)] ?? '');

export const act = (kind: string, payload: object) => tool('propose', { action: { kind, target: {}, payload } });
export const show = (server: string, input: object) => tool('read', `${server}/show`, input);

/** Workflow agents with servers that remember their customer. */
export class CrmWorld extends World {
  protected override readonly kinds = { names: [], module: new URL(import.meta.url) };
  private servers: string[] = [];
  private remotes: RemoteCrm[] = [];

  async openCrm(servers: Record<string, object>, remotes: RemoteCrm[] = [], options: MandateOptions = {}) {
    this.servers = Object.keys(servers);
    this.remotes = remotes;
    const mcp = Object.fromEntries(Object.entries(servers).map(([name, each]) => [name, { ...CRM_SETTINGS, ...each }]));
    const allowed = this.servers.map((name) => `{ tool: "${name}/*" }`).join();
    const files = { [PINS_FILE]: pinCrm(...this.servers), 'mandate.rules.yaml': `version: 2\nallow: [${allowed}]\n` };
    await this.open({ ...options, config: { mcp }, files });
    await this.startWorker();
  }

  /** Without a plan, its actions need no approval, unless `approval` asks for one. */
  startRun({
    hasPlan = true,
    approval = 'rules',
    recheck,
  }: { hasPlan?: boolean; recheck?: false; approval?: 'rules' | typeof ANA } = {}): Promise<Run> {
    const tools = ['open', 'close', 'select', 'reserve'];
    const actions = this.servers.flatMap((server) => tools.map((name) => ({ kind: `${server}/${name}`, approval })));
    const plan = { agent: true as const, exact: true, replan: true, approval: ANA, recheck };
    return this.start({ stage: { actions, reads: this.servers, ...(hasPlan && { plan }) } });
  }

  /** Returns a run whose plan waits for its decision. */
  async plan(...steps: ReturnType<typeof act>[]): Promise<Run> {
    const run = await this.startRun();
    (await (await run.next()).step(...steps)).finish();
    await run.request();
    return run;
  }

  /** Returns the name of a file for a call's `until`, and the function that creates it. */
  createGate(): [string, () => void] {
    const file = path.join(this.folder, someone());
    return [file, () => writeFileSync(file, '')];
  }

  listCalls(by: string): CrmCall[] {
    return [...readCrmCalls(this.folder), ...this.remotes.flatMap(({ calls }) => calls)].filter(
      (each) => each.by === by,
    );
  }

  /** Returns calls such as `close anna`. */
  describeCalls(by: string): string[] {
    return this.listCalls(by).map((call) => `${call.tool} ${call.customer}`);
  }

  waitForCall(by: string, index = 0): Promise<CrmCall> {
    return until('a call', () => this.listCalls(by)[index]);
  }

  async listActions(run: Run) {
    const states = await this.mandate.store.requests.listStates({ run: run.id, limit: 100 });
    return states.flatMap(({ draft }) => draft ?? []).toReversed();
  }

  waitForDeferral(run: Run) {
    return until('a waiting action', async () => (await this.listActions(run)).find(({ deferred }) => deferred));
  }
}
