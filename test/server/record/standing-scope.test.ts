import { expect, it } from 'vitest';
import { Clock } from '../../../src/server/frame/clock.ts';
import { describeStandingScope } from '../../../src/server/record/standing-scope.ts';
import { aMandate } from '../../support/mandates.ts';

it.each([
  ['k3f9x2ab', 'in one run'],
  ['session/support/chat-1', 'in one session'],
])('says that a standing approval for %s applies %s', async (run, place) => {
  const scope = { ...aMandate().scope, run };

  expect(await describeStandingScope(scope, undefined, new Clock(0, 'UTC'))).toContain(place);
});
