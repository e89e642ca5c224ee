import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once, setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Client } from 'pg';
import { BARE_TASK_QUEUE, type BareInput } from './bare-messages.ts';
import { openBenchEnvironment, type BenchEnvironment } from './bench-environment.ts';
import { issueKeys, startCallServer, type CallServer } from './call-server.ts';
import type { Figure } from './figure.ts';
import { measureLockHold } from './measure-lock.ts';
import { explainMissingServer } from './postgresql.ts';
import { median } from './statistics.ts';
import { BODY } from './variant.ts';

export interface LoadSize {
  readonly callers: number;
  readonly rounds: number;
  readonly seconds: number;
  /** The calls before the first round, because V8 optimizes code by its number of runs. */
  readonly warmUp: number;
  readonly uses: number;
  readonly waiting: number;
}

type Work = (caller: number) => Promise<unknown>;
type Case = 'bare' | 'plain' | 'remarks' | 'distant' | 'filled' | 'beside' | 'nearLock' | 'distantLock';

const PROXY = fileURLToPath(new URL('./delay-proxy.mjs', import.meta.url));
const NAME = 'allowed calls at full load on PostgreSQL';
// Temporal's work after the last answer belongs to the round before.
const BETWEEN_MS = 1_500;

/** Allowed calls a second against a bare workflow, and what remarks, a distant database, full budgets and waiting agents cost. */
export async function measureLoad(
  postgresql: string,
  size: LoadSize,
  progress: (line: string) => void,
): Promise<Figure[]> {
  const note = await explainMissingServer(postgresql, 'load');
  if (note !== undefined) return [{ name: NAME, unit: '1/s', bare: undefined, mandate: undefined, note }];
  // The open requests of the waiting agents must not meet the workers of other parts.
  const environment = await openBenchEnvironment(progress, postgresql);
  const cleanUps: (() => unknown)[] = [() => environment.close()];
  try {
    const cases = await prepareCases(environment, size, (cleanUp) => cleanUps.push(cleanUp));
    const results: Record<Case, number[]> = {
      bare: [],
      plain: [],
      remarks: [],
      distant: [],
      filled: [],
      beside: [],
      nearLock: [],
      distantLock: [],
    };
    for (let round = 1; round <= size.rounds; round += 1) {
      progress(`Load: round ${round} of ${size.rounds}`);
      for (const name of Object.keys(results) as Case[]) results[name].push(await cases[name]());
    }
    const compare = (name: string, against: Case, own: Case, atLeast: number): Figure => {
      return { name, unit: '1/s', bare: median(results[against]), mandate: median(results[own]), goal: { atLeast } };
    };
    const describeLock = (name: string, own: Case): Figure => {
      return { name, unit: 'ms', bare: undefined, mandate: median(results[own]) };
    };
    return [
      compare(NAME, 'bare', 'plain', 1.6),
      { ...compare('the same with a remark, against none', 'plain', 'remarks', 0.9), formerName: NAME },
      compare('the same with 1 ms more for each round trip, against none', 'plain', 'distant', 0.7),
      compare(`the same with ${size.uses} uses in each budget, against few`, 'plain', 'filled', 0.9),
      compare(`the same beside ${size.waiting} waiting agents, against none`, 'plain', 'beside', 0.8),
      describeLock("time for which a call holds the ledger's lock", 'nearLock'),
      describeLock('the same with 1 ms more for each round trip', 'distantLock'),
    ];
  } finally {
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
  }
}

/** Returns a function for each case, which measures one round. */
async function prepareCases(
  environment: BenchEnvironment,
  size: LoadSize,
  defer: (cleanUp: () => unknown) => void,
): Promise<Record<Case, () => Promise<number>>> {
  const { client, receiver, settings, variants, startWorker } = environment;
  const [few, full] = [await issueKeys(environment, ['a', 'b']), await issueKeys(environment, ['full-a', 'full-b'])];
  const url = settings['DATABASE_URL'] ?? '';
  const database = new Client({ connectionString: url });
  await database.connect();
  defer(() => database.end());
  const near = await startCallServer(environment);
  defer(() => near.stop());
  const far = await startCallServer(environment, { DATABASE_URL: await startProxy(url, defer) });
  defer(() => far.stop());
  const waiters = await openRequests(environment, near, size.waiting);
  const worker = await startWorker(variants[0]);
  defer(() => worker.stop());

  const callWith = (server: CallServer, keys: readonly string[], hasRemark = false): Work => {
    return (caller) => server.call(keys[caller % keys.length] ?? '', `chat-${caller}`, hasRemark);
  };
  const bare: Work = () => {
    const input: BareInput = { id: randomUUID(), url: receiver.url, body: BODY };
    const options = { taskQueue: BARE_TASK_QUEUE, workflowId: `bare/${input.id}`, args: [input] };
    return client.workflow.execute('bareAllowed', options);
  };
  const [plain, distant, filled] = [callWith(near, few), callWith(far, few), callWith(near, full)];
  const remarks = callWith(near, few, true);
  for (const work of [bare, filled, remarks, distant]) await repeat(size.callers, work, (done) => done < size.warmUp);
  await fillBudgets(database, size.uses);
  return {
    bare: () => measureRate(bare, size),
    plain: () => measureRate(plain, size),
    remarks: () => measureRate(remarks, size),
    distant: () => measureRate(distant, size),
    filled: () => measureRate(filled, size),
    beside: () => whileWaiting(waiters, database, () => measureRate(plain, size)),
    nearLock: () => measureLockHold(database, () => plain(0), size.seconds),
    distantLock: () => measureLockHold(database, () => distant(0), size.seconds),
  };
}

async function measureRate(work: Work, { callers, seconds }: LoadSize): Promise<number> {
  await sleep(BETWEEN_MS);
  // Opens the connections that pools have closed since the last round.
  await repeat(callers, work, () => false);
  const began = performance.now();
  const done = await repeat(callers, work, () => performance.now() < began + seconds * 1_000);
  return done / ((performance.now() - began) / 1_000);
}

/** Lets each caller work at least once, and returns how often all did. */
async function repeat(callers: number, work: Work, goesOn: (done: number) => boolean): Promise<number> {
  let done = 0;
  const loop = async (caller: number): Promise<void> => {
    do await work(caller);
    while (goesOn((done += 1)));
  };
  await Promise.all(Array.from({ length: callers }, (_, caller) => loop(caller)));
  return done;
}

/** Returns the URL of the database behind a proxy that delays each round trip. */
async function startProxy(database: string, defer: (cleanUp: () => unknown) => void): Promise<string> {
  const url = new URL(database);
  const proxy = spawn(process.execPath, [PROXY, url.hostname, url.port || '5432']);
  defer(() => proxy.stdin.end());
  const [port] = await once(proxy.stdout, 'data');
  url.host = `127.0.0.1:${String(port).trim()}`;
  return url.href;
}

/** Adds uses to the budgets of the agents `full-…`. Their next claims compute the totals again. */
async function fillBudgets(database: Client, uses: number): Promise<void> {
  await database.query(`
    insert into budget_uses (draft_id, agent, budget, amount, used_at)
      select agent || '/' || number, agent, budget, 1, first from generate_series(1, ${uses}) as number,
        (select agent, budget, min(used_at) as first from budget_uses where agent like 'full-%' group by 1, 2) as used;
    delete from budget_totals;
    analyze`);
}

type Waiter = (waitSeconds: number, signal?: AbortSignal) => Promise<unknown>;

/** Opens a request for each of so many agents. Returns the functions with which they wait for a decision. */
async function openRequests(environment: BenchEnvironment, server: CallServer, count: number): Promise<Waiter[]> {
  const agents = Array.from({ length: count }, (_, index) => `waiter-${index}`);
  const waiters = (await issueKeys(environment, agents)).map((key): Waiter => {
    const call = { session: 'chat', tool: 'pay', input: { amount: 100 }, attempt: randomUUID() };
    return (waitSeconds, signal) => server.post(key, '/api/calls', { ...call, waitSeconds }, signal);
  });
  const worker = await environment.startWorker(environment.variants[1]);
  for (let start = 0; start < count; start += 20)
    await Promise.all(waiters.slice(start, start + 20).map((ask) => ask(0)));
  await worker.stop();
  return waiters;
}

async function whileWaiting<T>(waiters: readonly Waiter[], database: Client, work: () => Promise<T>): Promise<T> {
  const untilWaiting = async (count: number): Promise<void> => {
    for (const giveUpAt = Date.now() + 40_000; Date.now() < giveUpAt; await sleep(100))
      if ((await database.query('select 1 from waiting_calls')).rowCount === count) return;
    throw new Error(`The number of waiting calls did not become ${count}.`);
  };
  const leave = new AbortController();
  setMaxListeners(0, leave.signal);
  for (const wait of waiters) void wait(50, leave.signal).catch(() => undefined);
  try {
    await untilWaiting(waiters.length);
    return await work();
  } finally {
    leave.abort();
    await untilWaiting(0);
  }
}
