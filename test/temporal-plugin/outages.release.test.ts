import type { WorkflowHandle } from '@temporalio/client';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { built } from '../cli/support/built.ts';
import { describeOnPostgresql } from '../support/databases.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS } from '../support/python.ts';
import { until, within } from '../support/until.ts';
import { createNodeApplication, createPythonApplication } from './application.ts';
import { OUTAGES, OutageShop } from './outage-shop.ts';

const APPLICATIONS = {
  TypeScript: createNodeApplication,
  Python: async () => createPythonApplication(await installPythonPackages(PYTHON_FRAMEWORKS)),
};

// A retry would hide that an attempt has timed out.
const ONCE = { attempts: 1, seconds: 30 };

// A build blocks this process, and would time out a connection to PostgreSQL.
beforeAll(built);

for (const [language, create] of Object.entries(APPLICATIONS))
  describeOnPostgresql(`an activity in ${language}`, () => {
    const shop = new OutageShop(create, 'outage-worker');
    for (const outage of OUTAGES)
      describe(`with Mandate ${outage}`, () => {
        checkOutage(shop, outage);
      });
    describe('that has run before an outage', () => {
      checkEndings(shop);
    });
  });

/** One outage meets a workflow in each phase, because an outage takes half a minute. */
function checkOutage(shop: OutageShop, outage: (typeof OUTAGES)[number]): void {
  let handles: Record<'allowed' | 'asking' | 'waiting' | 'slow' | 'beating', WorkflowHandle>;
  let paidUnchecked: string[];
  const start = (amount: number): Promise<WorkflowHandle> => shop.start([['refund', { amount }]], ONCE);

  beforeAll(async () => {
    const waiting = await start(250);
    await shop.polled(waiting, 2);
    const beating = await shop.startHeld({}, { ...ONCE, seconds: 100, heartbeatSeconds: 10 });
    const slow = await shop.startHeld({ minSeconds: 17 }, ONCE);
    await shop.beginOutage(outage);
    try {
      const [allowed, asking] = await Promise.all([start(5), start(250), shop.approve(waiting)]);
      handles = { allowed, asking, waiting, slow, beating };
      await within('the results', Promise.all([slow.result(), beating.result()]));
      await until('the end of the first attempt', async () =>
        (await allowed.fetchHistory()).events?.some((event) => event.activityTaskStartedEventAttributes),
      );
      paidUnchecked = [allowed, asking, waiting].flatMap((each) => shop.paidBy(each));
    } finally {
      await shop.endOutage();
    }
  });

  it("doesn't start during the outage", () => {
    expect(paidUnchecked).toEqual([]);
  });

  it('runs once afterwards if the rules allow it', async () => {
    expect(await shop.finish(handles.allowed)).toEqual([[5], ['5']]);
  });

  it('reaches an approver afterwards, and runs once', async () => {
    await shop.approve(handles.asking);

    expect(await shop.finish(handles.asking)).toEqual([[250], ['250']]);
  });

  it('keeps an approval that was given during the outage', async () => {
    expect(await shop.finish(handles.waiting)).toEqual([[250], ['250']]);
  });

  it.for([
    ['start-to-close', 'slow'],
    ['heartbeat', 'beating'],
  ] as const)('returns its result within its %s timeout, and reports it afterwards', async ([, name]) => {
    expect(await shop.finish(handles[name])).toEqual([[5], ['5']]);
    expect(await shop.recorded(handles[name])).toBe(5);
  });
}

function checkEndings(shop: OutageShop): void {
  afterEach(() => shop.endOutage());

  it('is retried with its own heartbeat details after it has returned a temporary failure', async () => {
    const handle = await shop.startHeld({ fault: 'down' }, { seconds: 30, heartbeatSeconds: 20 });
    await shop.beginOutage('behind a 504');
    shop.proxy.pick = ({ body }) => (body.includes('"temporary"') ? '504' : undefined);

    expect(await shop.finish(handle)).toEqual([['progress'], ['5']]);
  });

  it('doesn\'t end with "Not done" if an earlier attempt may have paid', async () => {
    const handle = await shop.startHeld({ fault: 'busy' }, { isLocal: true, attempts: 2, seconds: 30 });
    await shop.beginOutage('behind a 504');
    shop.proxy.pick = ({ path }) => (path.endsWith('/outcome') ? undefined : '504');

    expect(await shop.finish(handle)).toMatchObject([
      [{ failure: 'Mandate.waiting', cause: expect.stringMatching(/^Not confirmed/) as string }],
      ['5'],
    ]);
  });

  it('keeps its result if the worker shuts down, which logs the outcome', async () => {
    const handle = await shop.startHeld({}, ONCE);
    await shop.beginOutage('hanging');
    await shop.reporting(handle);
    await shop.restartWorker();

    expect(await shop.finish(handle)).toEqual([[5], ['5']]);
    expect(shop.output).toContain(
      `action ${shop.read(handle.workflowId)} (happened) may not be recorded: the process ended`,
    );
  });

  it('is reported by a worker that shuts down right after the outage', async () => {
    const handle = await shop.startHeld({}, { ...ONCE, seconds: 16 });
    await shop.beginOutage('down');
    await handle.result();
    await shop.endOutage();
    await shop.restartWorker();

    expect(await shop.recorded(handle)).toBe(5);
  });
}
