import { describe } from 'vitest';
import { installNpmPackages } from '../support/npm-packages.ts';
import { createNodeApplication } from './application.ts';
import { checkActivities, checkGovern, checkInterruptions, checkStandaloneActivities } from './checks.ts';
import { Shop } from './shop.ts';

const [OLDEST, NEWEST] = ['1.14.1', '1.28.0'];

describe.each([OLDEST, NEWEST])("with Temporal's SDK %s", (version) => {
  const shop = new Shop(async () => createNodeApplication(await installNpmPackages({ '@temporalio/worker': version })));

  checkActivities(shop);
  if (version === NEWEST) checkStandaloneActivities(shop);
  checkGovern(shop, ['governed']);
  checkInterruptions(shop);
});
