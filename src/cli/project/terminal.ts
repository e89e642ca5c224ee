import { setTimeout as sleep } from 'node:timers/promises';
import type { Mandate, RunReport } from '../../client.ts';
import type { Config } from '../../config/config.ts';
import { followedRuns } from '../../dev/followed-runs.ts';
import { isTemporalUnavailable } from '../../lib/grpc-status.ts';
import { findLoginName } from '../access/current-user.ts';
import { createDecider } from '../approval/decider.ts';
import { findRequestLink } from '../run/follow.ts';
import { summaryText } from '../run/report-text.ts';
import { Screen } from '../run/screen.ts';
import { InputLines } from '../run/typed-lines.ts';
import { isUnavailableError, RunWatcher } from '../run/watch.ts';
import { PROJECT_CLI } from './settings.ts';

const RETRY_MS = 2_000;

/** Shows a project's runs and asks for decisions as `mandate run` does, without mixing in other output. */
export class ProjectTerminal {
  private readonly screen = new Screen(() => this.lines);
  private readonly lines = new InputLines((line) => {
    if (line.trim() !== '') this.print('Nothing needs your decision right now.');
  });

  print(text: string): void {
    this.screen.printLine(text);
  }

  async follow(runId: string, mandate: Mandate, config: Config, signal: AbortSignal): Promise<RunReport> {
    followedRuns.add(runId);
    const user = findLoginName();
    const watcher = new RunWatcher({
      runId,
      decider: user === undefined ? undefined : createDecider(undefined, () => user),
      isBrief: false,
      startCommand: 'mandate dev --project',
      cli: PROJECT_CLI,
      config,
      linkTo: (requestId) => findRequestLink(requestId, config),
      screen: this.screen,
      lines: this.lines,
    });
    while (true) {
      try {
        await watcher.watch(mandate, signal);
        const report = await mandate.result(runId);
        this.print(`\n${summaryText(report, PROJECT_CLI)}`);
        return report;
      } catch (error) {
        // `mandate dev` restarts a Temporal server that has crashed.
        if (!isTemporalUnavailable(error) && !isUnavailableError(error)) throw error;
        await sleep(RETRY_MS, undefined, { signal });
      }
    }
  }

  close(): void {
    this.lines.closeStandardInput();
  }
}
