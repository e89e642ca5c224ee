import { checkSoak } from './check-soak.ts';

checkSoak('sqlite');
