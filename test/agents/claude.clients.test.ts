import { describeInterruptions } from './support/interruptions.ts';

await describeInterruptions('claude');
