import { createContext, Script } from 'node:vm';

let sandbox: { work?: () => unknown } | undefined;

/**
 * Returns the result of a function, or undefined if it computes for too long. Even a regular expression is interrupted.
 * The function is repeated if the time ran out because the machine was busy or asleep.
 */
export function runWithin<Result>(limitMs: number, work: () => Result): Result | undefined {
  sandbox ??= createContext({});
  sandbox.work = work;
  const before = process.cpuUsage();
  for (let timeout = limitMs; ; timeout *= 2) {
    try {
      return new Script('work()').runInContext(sandbox, { timeout }) as Result;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
      const { user, system } = process.cpuUsage(before);
      if ((user + system) / 1_000 >= limitMs / 2) return undefined;
    }
  }
}
