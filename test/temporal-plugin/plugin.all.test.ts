import { createNodeApplication } from './application.ts';
import {
  checkActivities,
  checkGovern,
  checkInterruptions,
  checkStandaloneActivities,
  checkTemporaryFailures,
} from './checks.ts';
import { Shop } from './shop.ts';

const shop = new Shop(createNodeApplication);

checkActivities(shop);
checkTemporaryFailures(shop);
checkStandaloneActivities(shop);
checkGovern(shop, ['governed']);
checkInterruptions(shop);
