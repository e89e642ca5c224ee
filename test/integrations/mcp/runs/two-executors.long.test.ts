import { realpathSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { asyncLocalStorage } from '@temporalio/activity';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { TASK_QUEUES } from '../../../../src/contract/ids.ts';
import { HANDOVER_MS } from '../../../../src/workflows/shared/activities.ts';
import { isGone, listProcessesIn } from '../../../support/processes.ts';
import { startChildWorker, type ChildOptions, type ChildWorker } from '../../../support/start-child-worker.ts';
import { until } from '../../../support/until.ts';
import { CrmWorld } from './crm-world.ts';
import { CRM_COMMAND, RemoteCrm } from './crm.ts';
import { attend, Customer, type Activity } from './customers.ts';

const TIMEOUT_MS = 600_000;
const SERVERS = ['crm', 'web'];
const OLGA = { by: 'olga', reason: 'a drill' };
const UNDISTURBED = ['completed', 'completed'];
const REPLANNED = ['completed', 'session_lost', ...UNDISTURBED];

let world: CrmWorld;
let remote: RemoteCrm;
let children: ChildWorker[];
let customers: Customer[];

beforeEach(async () => {
  [world, remote, children, customers] = [new CrmWorld(), await new RemoteCrm().listen(), [], []];
  await world.openCrm({ crm: { command: CRM_COMMAND }, web: { url: remote.url } }, [remote], { roles: ['worker'] });
});

afterEach(async () => {
  await Promise.all([world.mandate.rest(['executor']), ...children.map((child) => child.kill())]);
  const folder = realpathSync(world.folder);
  try {
    await until("the servers' ends", () => listProcessesIn(folder).length === 0);
  } finally {
    await world.close();
    remote.close();
  }
});

async function startChild(options: Partial<Pick<ChildOptions, 'roles' | 'holdAt' | 'holdKinds'>> = {}) {
  const env = { MANDATE_CONFIG: world.configFile };
  const child = await startChildWorker(world.mandate, { roles: ['executor'], ...options, env });
  children.push(child);
  return child;
}

/** They take turns between the local and the remote server. */
async function addCustomers(count: number, gate?: string): Promise<Customer[]> {
  // A recheck would repeat the calls that these tests count.
  const runs = await Promise.all(Array.from({ length: count }, () => world.startRun({ recheck: false })));
  const added = runs.map((run, index) => new Customer(world, run, SERVERS[index % 2]!, gate));
  customers.push(...added);
  return added;
}

async function setClosing(order: 'pause' | 'resume', servers = SERVERS): Promise<void> {
  for (const server of servers) await world.client[order]({ scope: 'tool', tool: `${server}/close` }, OLGA);
}

function waitBetweenSteps(some: readonly Customer[]): Promise<void> {
  return attend(some, 'the first steps', async () => {
    const codes = await Promise.all(some.map((each) => each.listCodes()));
    return codes.every((each) => each.length === 2);
  });
}

const getFirstSession = (customer: Customer) => customer.listCallsByPlan()[0]![0]!.session;
const isHandedOver = ({ taskQueue }: Activity) => taskQueue.startsWith(`${TASK_QUEUES.executor}/`);
const listCodes = (some: readonly Customer[]) => Promise.all(some.map((each) => each.listCodes()));

async function selectHeldBy({ pid }: ChildWorker, some = customers): Promise<Customer[]> {
  const pids = await Promise.all(some.map((each) => each.findExecutorPid()));
  return some.filter((_, index) => pids[index] === pid);
}

function waitForSessionsToEnd(sessions: readonly string[]) {
  const hasEnded = (each: string) => (/^\d+$/.test(each) ? isGone(Number(each)) : !remote.sessions.has(each));
  return until("the sessions' ends", () => sessions.every(hasEnded));
}

/** Lets all runs end, and checks what has to hold after any failure. */
async function finishSafely(): Promise<void> {
  await attend(customers);
  const sessions: string[] = [];
  for (const customer of customers) {
    const plans = customer.listCallsByPlan();
    for (const calls of [...plans, ...customer.listCallsByReading()].filter((each) => each.length > 0)) {
      const { session } = calls[0]!;
      expect(calls).toMatchObject(calls.map(() => ({ session, customer: customer.name })));
      sessions.push(session);
    }
    expect(plans.map((calls) => calls.map(({ tool }) => tool).join(' ')).join()).toMatch(/^((open)?,)*open close$/);
    expect(await customer.run.result()).toMatchObject({ status: 'completed' });
  }
  expect(new Set(sessions).size).toBe(sessions.length);
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
}

it(
  'twenty runs on two executors each act on their own customer, with one decision',
  async () => {
    await Promise.all([startChild(), startChild()]);
    await addCustomers(20);
    await finishSafely();

    expect(customers.map(({ decisions }) => decisions.size)).toEqual(customers.map(() => 1));
    expect(await listCodes(customers)).toEqual(customers.map(() => UNDISTURBED));
    for (const each of customers) expect(each.listCallsByReading()).toMatchObject([{ length: 4 }]);
    const actions = await Promise.all(customers.map((each) => each.listActionActivities()));
    const events = await Promise.all(customers.map((each) => each.listEventActivities()));
    for (const workflows of [actions, events]) {
      const handedOver = workflows.flat(2).filter(isHandedOver);
      expect(new Set(handedOver.map(({ startedBy }) => startedBy)).size).toBe(2);
    }
    // The first three reads of a turn are parallel, and find no session yet.
    const arrivals = events.map((turn) => new Set(turn.slice(0, 3).map(([first]) => first?.startedBy)).size);
    expect(arrivals).toContain(2);
    await waitForSessionsToEnd(customers.map(getFirstSession));
  },
  TIMEOUT_MS,
);

it(
  'twenty runs keep to their own customers when an executor and servers are killed, and remote sessions expire',
  async () => {
    const [first, second] = await Promise.all([startChild(), startChild()]);
    await setClosing('pause');
    const between = await addCustomers(12);
    await waitBetweenSteps(between);
    const [gate, proceed] = world.createGate();
    const calling = await addCustomers(4, gate);
    await attend(calling, 'the calls', () => calling.every((each) => each.listCallsByPlan()[0]?.length === 1));
    const reading = await addCustomers(4);
    await attend(reading, 'a read', () => reading.some((each) => each.listCallsByReading()[0]?.length));

    const isFirstBusier = (await selectHeldBy(first, between)).length > between.length / 2;
    const [survivor, victim] = isFirstBusier ? [first, second] : [second, first];
    const orphans = await selectHeldBy(victim, [...between, ...calling]);
    const kept = await selectHeldBy(survivor, between);
    const expired = SERVERS.flatMap((server) => kept.find((each) => each.server === server) ?? []);
    await victim.kill();
    for (const session of [...expired, ...calling].filter((each) => !orphans.includes(each)).map(getFirstSession))
      if (!remote.sessions.delete(session)) process.kill(Number(session), 'SIGKILL');
    await waitForSessionsToEnd(orphans.filter(({ server }) => server === 'crm').map(getFirstSession));
    proceed();
    await Promise.all([startChild(), setClosing('resume')]);
    await finishSafely();

    const isSpared = (each: Customer) => kept.includes(each) && !expired.includes(each);
    expect(await listCodes(between)).toEqual(between.map((each) => (isSpared(each) ? UNDISTURBED : REPLANNED)));
    expect(await listCodes(calling)).toEqual(calling.map(() => REPLANNED));
  },
  TIMEOUT_MS,
);

it(
  "a plan's second step doesn't run if its executor is killed just before or after the claim",
  async () => {
    const holdKinds = SERVERS.map((server) => `${server}/close`);
    const [before, after] = await Promise.all([
      startChild({ holdAt: 'before the claim', holdKinds }),
      startChild({ holdAt: 'after the claim', holdKinds }),
    ]);
    const holdsOne = async (child: ChildWorker) => (await selectHeldBy(child)).length > 0;
    while (!(await holdsOne(before)) || !(await holdsOne(after))) await waitBetweenSteps(await addCustomers(2));
    const [unclaimed, claimed] = await Promise.all([selectHeldBy(before), selectHeldBy(after)]);
    await Promise.all([before.held(), after.held()]);
    await until('the claims', async () => (await listCodes(claimed)).every((codes) => codes[1] === 'executing'));
    await Promise.all([before.kill(), after.kill()]);
    await Promise.all([startChild(), startChild()]);
    await finishSafely();

    expect(await listCodes(unclaimed)).toEqual(unclaimed.map(() => REPLANNED));
    for (const { run } of claimed) expect(await world.mandate.recorded(run.id)).toContain('effect.unknown');
  },
  TIMEOUT_MS,
);

it(
  'a suspended executor keeps its plans for a while, and then closes the sessions of those that have moved on',
  async () => {
    const sleeper = await startChild();
    await setClosing('pause');
    const [early, late] = (await addCustomers(2)) as [Customer, Customer];
    await waitBetweenSteps(customers);
    await startChild();
    // During this transaction, the executor can't be holding the database's lock.
    const suspend = () => world.mandate.store.agents.update(late.run.agentId, () => sleeper.signal('SIGSTOP'));

    await suspend();
    await setClosing('resume', [early.server]);
    await sleep(HANDOVER_MS + 2_000);
    sleeper.signal('SIGCONT');
    await attend([early]);
    expect(await early.listCodes()).toEqual(UNDISTURBED);

    await suspend();
    await setClosing('resume', [late.server]);
    await attend([late], 'the loss', async () => (await late.listCodes()).includes('session_lost'));
    expect(remote.sessions.has(getFirstSession(late))).toBe(true);
    sleeper.signal('SIGCONT');
    await finishSafely();

    expect(await late.listCodes()).toEqual(REPLANNED);
    await waitForSessionsToEnd([getFirstSession(late)]);
  },
  TIMEOUT_MS,
);

it(
  'a worker that is killed in the middle of a handover costs no decision',
  async () => {
    await world.mandate.rest(['worker']);
    const [victim] = await Promise.all([startChild({ roles: ['worker'] }), startChild()]);
    await world.mandate.work(['executor']);
    // An executor only asks this before it answers with another one's task queue.
    const { executors } = world.mandate.store;
    const readPresence = executors.readPresence.bind(executors);
    let replacing: Promise<void> | undefined;
    executors.readPresence = async (id, now) => {
      if (asyncLocalStorage.getStore()?.info.activityType === 'carryOut') {
        replacing ??= victim.kill().then(() => world.mandate.work(['worker']));
        await victim.kill();
      }
      return readPresence(id, now);
    };
    const isReplaced = () => replacing !== undefined;
    for (let round = 0; round < 20 && !isReplaced(); round += 1) await attend(await addCustomers(2));
    await replacing;
    await finishSafely();

    expect(customers.map(({ decisions }) => decisions.size)).toEqual(customers.map(() => 1));
    const actions = (await Promise.all(customers.map((each) => each.listActionActivities()))).flat();
    const schedulers = actions.map((activities) =>
      activities.filter(({ type }) => type === 'carryOut').map(({ scheduledBy }) => Number.parseInt(scheduledBy)),
    );
    expect(schedulers).toContainEqual([victim.pid, process.pid]);
  },
  TIMEOUT_MS,
);
