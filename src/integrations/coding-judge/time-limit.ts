import { Script } from 'node:vm';

// Only a script can be interrupted. It finds the function here, because a context of its own takes long to create.
const WORK = 'mandate.work';

/**
 * Returns the result of a function, or undefined if it computes for too long. Even a regular expression is interrupted.
 * The function is repeated if the time ran out because the machine was busy or asleep.
 */
export function runWithin<Result>(limitMs: number, work: () => Result): Result | undefined {
  Reflect.set(globalThis, Symbol.for(WORK), work);
  const before = process.cpuUsage();
  for (let timeout = limitMs; ; timeout *= 2) {
    try {
      return new Script(`globalThis[Symbol.for('${WORK}')]()`).runInThisContext({ timeout }) as Result;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
      const { user, system } = process.cpuUsage(before);
      if ((user + system) / 1_000 >= limitMs / 2) return undefined;
    }
  }
}
