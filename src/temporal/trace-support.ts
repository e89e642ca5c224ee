import { createRequire } from 'node:module';
import { CODE_FOLDER } from '../code-folder.ts';
import type { Config } from '../config/config.ts';

// It requires exactly the version of Temporal's SDK, so it cannot be a dependency with a range.
const PACKAGE = '@temporalio/interceptors-opentelemetry';

interface TraceProblem {
  readonly detail: string;
  readonly todo: string;
}

/** Returns why no traces are sent although a collector is set. The variables may be meant for another program. */
export function findTraceProblem({ isTraced }: Pick<Config, 'isTraced'>): TraceProblem | undefined {
  if (!isTraced) return undefined;
  const require = createRequire(CODE_FOLDER);
  try {
    require.resolve(PACKAGE);
    return undefined;
  } catch {
    const { version } = require('@temporalio/common/package.json') as { version: string };
    return {
      detail: "an OpenTelemetry collector is configured, but Temporal's interceptors are not installed",
      todo: `install them alongside Mandate: npm install ${PACKAGE}@${version}`,
    };
  }
}

/** Warns at the start of a server. Other commands stay silent, because they run often. */
export function warnAboutTraces(config: Pick<Config, 'isTraced'>, say: (line: string) => void): void {
  const problem = findTraceProblem(config);
  if (problem !== undefined) say(`Tracing is off: ${problem.detail}. To turn it on, ${problem.todo}`);
}
