import { findSandboxFault } from '../../src/agent-runtime/sandbox.ts';

/** Tells at the end that the tests of the sandbox were skipped, and why. */
export async function setup(): Promise<() => void> {
  const fault = await findSandboxFault(process.env);
  return () => {
    if (fault !== undefined) process.stdout.write(`\nNOT RUN: the tests of the sandbox: ${fault}\n`);
  };
}
