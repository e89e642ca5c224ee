import { expect, it, onTestFinished } from 'vitest';
import { startMandate } from '../../support/mandate.ts';
import { floodRun } from './flood.ts';

it("a run survives twice as many signals as a server's default limit", async () => {
  const mandate = await startMandate();
  onTestFinished(() => mandate.stop());

  expect(await floodRun(mandate, 20_000)).toEqual({ status: 'completed', recorded: 200 });
});
