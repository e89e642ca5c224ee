import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { startFakeMandate } from '../../../packages/tools/testing/index.ts';
import { CallWorld } from '../../support/call-world.ts';
import { play } from './play.ts';
import { playFake, playReal, startPython } from './players.ts';
import { SITUATIONS } from './situations.ts';

let world: CallWorld;
let python: ReturnType<typeof startPython>;
beforeAll(async () => {
  python = startPython();
  world = await CallWorld.start();
});
afterAll(() => Promise.all([world.stop(), python.stop()]));
// Each situation has a new fake, whose tool has never run.
beforeEach(() => world.clearTurns());

it.each(Object.entries(SITUATIONS))('answers in both fakes as the server does if %s', async (_title, steps) => {
  // While a fake runs, it gets the calls that are meant for the server.
  const real = await play(steps, playReal(world));
  const fake = await startFakeMandate({ timeoutSeconds: 60 });
  onTestFinished(() => fake.stop());

  const [inTypeScript, inPython] = await Promise.all([
    play(steps, playFake(fake)),
    play(steps, await python.nextPlayer()),
  ]);

  expect(real.got).toEqual(steps.flatMap((step) => ('gets' in step ? step.gets : [])));
  expect(inTypeScript).toEqual(real);
  expect(inPython).toEqual(real);
});
