import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { hasActivityWorker } from '../../../src/lib/pollers.ts';
import { aDispatch, dispatchApproved } from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { until } from '../../support/until.ts';

export const fixture = (name: string) => fileURLToPath(new URL(`fixtures/${name}`, import.meta.url));

/** Starts a worker, given Temporal's address, the namespace, the task queue and the HR system's URL. */
export type Command = readonly [program: string, ...args: string[]];

export const TYPESCRIPT: Command = [process.execPath, fixture('worker.mjs')];

/** A team with an HR system behind a socket, workers in their own processes, and Mandate without an executor. */
export class Team {
  mandate!: Mandate;
  env = { MANDATE_CONFIG: '' };
  private readonly prefix = randomUUID();
  private readonly bookings: string[] = [];
  private readonly held = new Set<string>();
  private readonly kills: (() => Promise<unknown>)[] = [];
  private readonly hr = createServer((request, response) => {
    void json(request).then(async (leave) => {
      const { employee } = leave as { employee: string };
      this.bookings.push(employee);
      await until('the release', () => !this.held.has(employee), 600);
      return response.end(JSON.stringify({ booked: employee }));
    });
  });

  /** Each kind has its own task queue, unless it names another kind's. */
  async open(kinds: readonly ({ name: string; taskQueue?: string } & JsonObject)[]): Promise<void> {
    await once(this.hr.listen(0, '127.0.0.1'), 'listening');
    const file = path.join(await mkdtemp(path.join(os.tmpdir(), 'activity-kind-')), 'mandate.json');
    const settings = {
      activity: 'BookLeave',
      undo: 'yes',
      nothingHappened: ['NoLeaveLeft'],
      retry: { attempts: 1, initialSeconds: 600, maxSeconds: 600 },
    };
    const complete = kinds.map((kind) => ({
      ...settings,
      ...kind,
      taskQueue: this.prefix + (kind.taskQueue ?? kind.name),
    }));
    await writeFile(file, JSON.stringify({ kinds: complete }));
    this.env = { MANDATE_CONFIG: file };
    this.mandate = await startMandate({ env: this.env, roles: ['worker'] });
  }

  /** Returns a function that kills the worker. */
  async startWorker(kind: string, [program, ...script]: Command = TYPESCRIPT): Promise<() => Promise<unknown>> {
    const { address, namespace, client } = this.mandate;
    const url = `http://127.0.0.1:${(this.hr.address() as AddressInfo).port}`;
    const worker = execa(program, [...script, address, namespace, this.prefix + kind, url], { reject: false });
    const kill = async () => worker.kill('SIGKILL') && worker;
    this.kills.push(kill);
    await until('the worker', () => hasActivityWorker(client, namespace, this.prefix + kind));
    return kill;
  }

  dispatch(kind: string, payload: JsonObject, more: Partial<DispatchRequest> = {}) {
    return dispatchApproved(this.mandate.client, aDispatch('', { action: { kind, target: {}, payload }, ...more }));
  }

  /** Returns once the leave is booked. The HR system doesn't answer until `release`. */
  async startBooking(kind: string, employee: string, timeoutSeconds: number) {
    this.held.add(employee);
    const handle = await this.dispatch(kind, { employee, days: 3 }, { timeoutSeconds });
    await until('the booking', () => this.count(employee) > 0);
    return handle;
  }

  release(employee: string): void {
    this.held.delete(employee);
  }

  count(employee: string): number {
    return this.bookings.filter((each) => each === employee).length;
  }

  async close(): Promise<void> {
    this.held.clear();
    await Promise.all(this.kills.map((kill) => kill()));
    await this.mandate.stop();
    this.hr.close().closeAllConnections();
    await rm(path.dirname(this.env.MANDATE_CONFIG), { recursive: true });
  }
}
