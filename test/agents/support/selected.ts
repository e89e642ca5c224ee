import { inject } from 'vitest';

/** Returns whether this tier tests a coding agent, by the name of its program. `npm run test:clients` tests all. */
export function isSelected(program: string): boolean {
  return program === 'claude' || inject('hasOneCodingAgent') !== true;
}
