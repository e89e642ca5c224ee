import { checkSoak } from './check-soak.ts';

checkSoak('sqlite', 3);
checkSoak('postgresql', 3);
