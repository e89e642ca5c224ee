import { expect, it, onTestFinished } from 'vitest';
import { describeOnPostgresql, type Fresh } from '../../support/databases.ts';
import { startSqlMeter, subtractTraffic, type SqlTraffic } from '../../support/sql-meter.ts';
import { invoice, openPaymentRuns } from './payment-run.ts';

async function openMeteredRuns(fresh: Fresh) {
  const { location } = await fresh();
  const meter = await startSqlMeter('url' in location ? location.url : '');
  onTestFinished(() => meter.close());
  // Each new connection would otherwise send the text of its statements once more than the others.
  const { plan, proceed } = await openPaymentRuns({ location: { url: meter.url, preparesStatements: false } });

  /** Returns the traffic of each step but the first, from the end of the step before it to its own result. */
  return async function measureSteps(count: number, firstAmount: number): Promise<SqlTraffic[]> {
    const run = await plan(Array.from({ length: count }, (_, index) => invoice(firstAmount + index)));
    await run.vote('lea');
    const steps: SqlTraffic[] = [];
    while (steps.length < count) {
      const before = meter.read();
      expect(await proceed((await run.openStep())!)).toMatchObject({ status: 'completed' });
      steps.push(subtractTraffic(meter.read(), before));
    }
    return steps.slice(1);
  };
}

/** Leaves out what only some steps happen to need, such as a new connection. */
function findLeast(steps: readonly SqlTraffic[]): SqlTraffic {
  return {
    statements: Math.min(...steps.map(({ statements }) => statements)),
    bytes: Math.min(...steps.map(({ bytes }) => bytes)),
  };
}

describeOnPostgresql("a step's SQL", (fresh) => {
  it("grows neither with its plan's length nor with the steps before it", async () => {
    const measureSteps = await openMeteredRuns(fresh);

    const short = findLeast(await measureSteps(4, 100));
    const long = await measureSteps(30, 200);

    for (const steps of [long.slice(0, 3), long.slice(-3)]) {
      expect(findLeast(steps).statements).toBe(short.statements);
      expect(findLeast(steps).bytes / short.bytes).toBeLessThan(1.01);
    }
    // This includes the rules, a fact, and what the test itself reads.
    expect(short.statements).toBeLessThanOrEqual(110);
  });
});
