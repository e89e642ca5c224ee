import { describe } from 'vitest';
import { installNpmPackages } from '../support/npm-packages.ts';
import { createNodeApplication } from './application.ts';
import { checkActivities, checkGovern, checkInterruptions, checkStandaloneActivities } from './checks.ts';
import { Shop } from './shop.ts';

// plugin.all.test.ts has the version of the lock file.
const OLDEST_OF_PLUGIN = '1.14.1';
const OLDEST_OF_MANDATE = '1.24.0';

describe.each([OLDEST_OF_PLUGIN, OLDEST_OF_MANDATE])("with Temporal's SDK %s", (version) => {
  const shop = new Shop(async () => createNodeApplication(await installNpmPackages({ '@temporalio/worker': version })));

  checkActivities(shop);
  if (version === OLDEST_OF_MANDATE) checkStandaloneActivities(shop);
  checkGovern(shop, ['governed']);
  checkInterruptions(shop);
});
