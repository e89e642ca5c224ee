import { checkSoak } from './check-soak.ts';

checkSoak('postgresql', 1);
