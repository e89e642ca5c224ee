import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { scheduleId } from '../../../src/contract/ids.ts';
import { World } from '../workflow-agent/world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterEach(() => vi.unstubAllEnvs());
afterAll(() => world.close());

/** Returns the prompt's sentence about the time, as it would be at the start of the test and now. */
function listTimes(startMs: number, timeZone: string, offset: string): string[] {
  const minutes = Math.floor(Date.now() / 60_000) - Math.floor(startMs / 60_000);
  return Array.from({ length: minutes + 1 }, (_, minute) => {
    const now = new Date(startMs + minute * 60_000);
    const [date, time = ''] = now.toLocaleString('sv', { timeZone }).split(' ');
    const weekday = now.toLocaleDateString('en', { timeZone, weekday: 'long' });
    return `Today is ${weekday}, ${date}. The time is ${time.slice(0, 5)} in ${timeZone} (UTC${offset}).`;
  });
}

const findTime = (prompt: string) => /^Today is .*/m.exec(prompt)?.[0];

it("tells the model the time in the server's zone", async () => {
  vi.stubEnv('TZ', 'Pacific/Marquesas');
  const startMs = Date.now();

  const { turn } = await (await world.start()).next();

  expect(listTimes(startMs, 'Pacific/Marquesas', '-09:30')).toContain(findTime(turn.prompt));
});

it("tells the model the time in the zone of its run's schedule", async () => {
  const schedule = await world.mandate.client.schedule.create({
    scheduleId: scheduleId('due'),
    spec: { cronExpressions: ['0 9 * * *'], timezone: 'Pacific/Kiritimati' },
    action: { type: 'startWorkflow', workflowType: 'governedRun', taskQueue: 'mandate' },
    state: { paused: true },
  });
  const startMs = Date.now();

  const { turn } = await (await world.start({ runId: 'due-2030-01-01T09:00:00Z' })).next();
  await schedule.delete();

  expect(listTimes(startMs, 'Pacific/Kiritimati', '+14:00')).toContain(findTime(turn.prompt));
});

it('gives a turn to a run whose schedule has been deleted', async () => {
  const { turn } = await (await world.start({ runId: 'gone-2030-01-01T09:00:00Z' })).next();

  expect(findTime(turn.prompt)).toContain(new Intl.DateTimeFormat().resolvedOptions().timeZone);
});

it("has an operator's new objective in the system message", async () => {
  const run = await world.start();
  const first = await run.next();
  await world.client.operate(run.id, {
    order: 'redirect',
    by: 'gus',
    objective: 'Only report.',
    adjustments: 'Be brief.',
  });
  first.finish();

  const { turn } = await run.nextInTurn(2);

  expect(first.turn.system).toContain('Checkout is slow.');
  expect(turn.system).toContain('Your objective:\nOnly report.\n\nBe brief.');
});
