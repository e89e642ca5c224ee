import type { DevServer } from '../../dev/environment.ts';

/** Returns the variables that a running server lacks. A secret may also come from the file in `NAME_FILE`. */
export function listMissingVariables({ variables }: DevServer, names: readonly string[]): string[] {
  return [...new Set(names)].filter((name) => !variables.includes(name) && !variables.includes(`${name}_FILE`));
}

export function describeServerLack({ pid }: DevServer, lacking: string): string {
  return `The running Mandate lacks ${lacking}. It was started earlier, in the background or in another terminal (process ${pid}), and keeps the environment of that start.`;
}
