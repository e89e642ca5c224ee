import { createNodeApplication } from './application.ts';
import { checkActivities, checkGovern, checkInterruptions, checkStandaloneActivities } from './checks.ts';
import { Shop } from './shop.ts';

const shop = new Shop(createNodeApplication);

checkActivities(shop);
checkStandaloneActivities(shop);
checkGovern(shop, ['governed']);
checkInterruptions(shop);
