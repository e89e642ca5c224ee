import type { Config } from '../../config/config.ts';
import type { TemporalEnvironment } from '../../dev/environment.ts';
import type { RestrictionChange } from '../../policy/restriction.ts';
import type { Store } from '../../store/open.ts';
import { printToStderr } from '../output.ts';

interface CommandCopier {
  readonly copy: (change: RestrictionChange) => Promise<void>;
  close(): Promise<void>;
}

const UNCOPIED =
  'The change is in effect, but Temporal has no copy of it yet, so a restore would lose it. A worker makes the copy when it reaches Temporal.';

/** Copies the restrictions of a command to a Temporal server that is running. Connects only if there are any. */
export function createCommandCopier(config: Config, store: Store): CommandCopier {
  let connecting: Promise<TemporalEnvironment | undefined> | undefined;
  let hasFailed = false;
  const connect = async (): Promise<TemporalEnvironment | undefined> =>
    (await import('../../dev/environment.ts')).findEnvironment(config, process.env);
  return {
    async copy(change) {
      try {
        const environment = await (connecting ??= connect());
        if (environment === undefined) return;
        const { copyRestriction } = await import('../../activities/recovery/restriction-copies.ts');
        await copyRestriction(change, { workflows: environment.client.workflow, store });
      } catch {
        hasFailed ||= change.restriction.isLifted !== true;
      }
    },
    async close() {
      if (hasFailed) printToStderr(UNCOPIED);
      await (await connecting?.catch(() => undefined))?.close();
    },
  };
}
