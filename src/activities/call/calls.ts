export type { Calls } from '../../calls/gate.ts';
