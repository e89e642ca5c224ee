import { inject } from 'vitest';

// python-hosts.long.test.ts covers the frameworks of Python in CI.
const REPRESENTATIVE_HOSTS = ['ai7', 'langgraph'];

/** Returns whether this tier tests a coding agent, by the name of its program. `npm run test:clients` tests all. */
export function isSelected(program: string): boolean {
  return program === 'claude' || inject('omitsRepetitions') !== true;
}

/** Returns those of the frameworks that this tier plays all situations with. `npm run test:clients` plays them with all. */
export function selectHosts(hosts: readonly string[]): string[] {
  return hosts.filter((host) => REPRESENTATIVE_HOSTS.includes(host) || inject('omitsRepetitions') !== true);
}
