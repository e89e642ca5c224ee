import type { Mandate, RunEvent } from '../../client.ts';
import { MandateError } from '../../client/error.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { isTemporalUnavailable } from '../../lib/grpc-status.ts';
import { DecisionPrompts, type DecisionPromptOptions } from './decision-prompts.ts';
import { eventText } from './event-text.ts';
import { applyEvent, UNSTARTED_RUN, type LiveRun } from './live-run.ts';
import { runTreeLines } from './tree.ts';

export interface WatchOptions extends DecisionPromptOptions {
  /** The command that starts workers for the server of the run. */
  readonly startCommand: string;
}

/** Watches a run and sends decisions from the prompt. Can continue with a new client after a lost connection. */
export class RunWatcher {
  private readonly options: WatchOptions;
  private readonly prompts: DecisionPrompts;
  private run: LiveRun;
  private position = 0;
  private reportedCause: 'unavailable' | 'no_worker' | undefined;

  constructor(options: WatchOptions) {
    this.options = options;
    this.run = { ...UNSTARTED_RUN, cli: options.cli };
    this.prompts = new DecisionPrompts(options, () => this.run);
  }

  /** Resolves when the run ends. Rejects if the server is gone, or with the signal's reason. */
  async watch(mandate: Mandate, signal: AbortSignal): Promise<void> {
    const { runId, screen, lines, isBrief } = this.options;
    const over = new AbortController();
    const events = mandate.follow(runId, {
      after: this.position,
      signal: AbortSignal.any([signal, over.signal]),
      onTrouble: (error) => {
        if (isTemporalUnavailable(error)) throw error;
        this.reportProblem(error);
      },
    });
    // The question of a task stands directly above the cursor.
    screen.showLivePicture(() =>
      isBrief && this.prompts.isShowingRequest ? [] : runTreeLines(this.run, Date.now(), screen.height),
    );
    try {
      for (let next: ReturnType<typeof events.next> | undefined; ;) {
        // Created first, because a line may arrive during the look-up of a request. Includes lines typed while the
        // server was unavailable.
        const arrival = lines.waitForLineArrival();
        await this.prompts.promptForDecisions(mandate);
        next ??= events.next();
        const come = await Promise.race([next, arrival]);
        if (typeof come === 'object') {
          if (come.done === true) return this.prompts.reportUnused(lines.unused, 'The run has ended.');
          next = undefined;
          await this.handleEvent(mandate, come.value);
        }
      }
    } finally {
      // The connection can be closed only without pending calls.
      over.abort();
      await events.return().catch(() => undefined);
      lines.cancelPrompt();
      screen.showLivePicture(undefined);
    }
  }

  /** Says what following waits for, once until that changes or the run continues. */
  reportProblem(error: unknown): void {
    const cause = isUnavailableError(error) ? 'unavailable' : 'no_worker';
    if (cause === this.reportedCause) return;
    this.reportedCause = cause;
    this.options.screen.printLine(
      isUnavailableError(error)
        ? `${escapeControls(error.message)} Retrying ...`
        : `No worker is responding. The run continues when you start one with: ${this.options.startCommand}`,
    );
  }

  private async handleEvent(mandate: Mandate, event: RunEvent): Promise<void> {
    const { screen, isBrief, decider, printEventIfJson } = this.options;
    const { type, body, position } = event;
    this.reportedCause = undefined;
    const run = applyEvent(this.run, event);
    const isAsking = type === 'approval.requested' && body.allowedBy === undefined;
    const isPrompted = isAsking && isBrief && decider !== undefined;
    const text = isPrompted ? undefined : eventText(event, run, isBrief);
    const isAboutStep = 'draftId' in body && run.steps.some(({ id }) => id === body.draftId);
    // The tree shows the rest.
    if (text !== undefined && (!screen.isTerminal || isAboutStep || TOLD_BESIDE_THE_TREE.has(type)))
      screen.printLine(text);
    await this.prompts.trackEvent(mandate, event);
    this.run = run;
    this.position = position;
    screen.redraw();
    printEventIfJson?.(event);
  }
}

const TOLD_BESIDE_THE_TREE: ReadonlySet<RunEvent['type']> = new Set([
  'agent.event',
  'plan.accepted',
  'violation',
  'proposal.refused',
  'run.revoked',
  'run.cancelled',
  'approval.decision',
  'approval.ended',
]);

/** Returns whether the API or the database is unavailable for now, so that following can continue later. */
export function isUnavailableError(error: unknown): error is MandateError {
  return error instanceof MandateError && error.type === 'Unavailable';
}
