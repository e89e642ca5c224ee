import { setTimeout as sleep } from 'node:timers/promises';
import type { RunReport } from '../../client.ts';
import type { Config } from '../../config/config.ts';
import { NoServer } from '../../dev/environment.ts';
import { followedRuns } from '../../dev/followed-runs.ts';
import { toEscapedJson, escapeControls, quoteIdForShell } from '../../values/plain-text.ts';
import { isTemporalUnavailable } from '../../lib/grpc-status.ts';
import type { Decider } from '../approval/decider.ts';
import { CommandError } from '../errors.ts';
import { connect, type ConnectedClient } from '../access/connect.ts';
import { Screen } from './screen.ts';
import { InputLines } from './typed-lines.ts';
import { isUnavailableError, RunWatcher } from './watch.ts';
import { withOptionalStore } from '../access/store.ts';
import { findRunningPageServer } from '../setup/running-server.ts';

const RETRY_MS = 2_000;
// Longer than the retries of Temporal's client: ten, at most five seconds apart.
const CLOSE_AFTER_MS = 60_000;

interface FollowOptions {
  readonly config: Config;
  readonly session: ConnectedClient;
  readonly decider: Decider | undefined;
  readonly json: boolean;
}

/** Follows a run until it ends or the user leaves, and reconnects if the server is gone. */
export class FollowedRun {
  private readonly options: Omit<FollowOptions, 'session'>;
  private readonly screen = new Screen(() => this.lines);
  private readonly lines = new InputLines((line) => this.handleAnswer(line));
  private readonly leaving: InterruptHandler;
  private session: ConnectedClient;
  private runId = '';

  constructor({ session, ...options }: FollowOptions) {
    this.options = options;
    this.session = session;
    this.leaving = new InterruptHandler(
      () => this.getStopServerQuestion(),
      (line) => this.screen.printLine(line),
    );
  }

  /**
   * Returns the report of the run, or undefined if the user left; the exit code then has the reason. `isBrief` prints
   * only plans, rounds, reviews and problems, for a run whose pipeline the user did not write.
   */
  async follow(runId: string, isBrief = false): Promise<RunReport | undefined> {
    this.runId = runId;
    followedRuns.add(runId);
    const { signal } = this.leaving;
    const { config, decider, json } = this.options;
    const { mode } = config;
    const usualStart = this.session.environment.source === 'given' ? 'mandate worker' : 'mandate dev --detach';
    const watcher = new RunWatcher({
      runId,
      decider,
      isBrief,
      startCommand: mode.startsOnDemand ? usualStart : mode.startCommand,
      config,
      isJson: json,
      linkTo: (requestId) => findRequestLink(requestId, config),
      screen: this.screen,
      lines: this.lines,
      handleOtherAnswer: this.leaving.handleAnswerIfAsked,
      printEventIfJson: (event) => {
        if (json) process.stdout.write(`${toEscapedJson(event)}\n`);
      },
    });
    while (!signal.aborted) {
      try {
        await watcher.watch(this.session.mandate, signal);
        return await this.session.mandate.result(runId);
      } catch (error) {
        if (signal.aborted) break;
        if (isUnavailableError(error)) {
          watcher.reportProblem(error);
          await sleep(RETRY_MS);
        } else if (isTemporalUnavailable(error)) await this.reconnect();
        else throw error;
      }
    }
    this.screen.printLine(this.continuationHint());
    process.exitCode = Number(signal.reason);
    return undefined;
  }

  async shutDown(): Promise<void> {
    this.lines.closeStandardInput();
    await this.session.close();
  }

  /** Connects again. Throws for an embedded server, which nothing else would restart. */
  private async reconnect(): Promise<void> {
    const { source, address } = this.session.environment;
    if (source === 'embedded') {
      throw new CommandError('ServerEnded', `The Temporal server for run ${this.runId} has stopped.`, {
        hint: `No data is lost. Continue the run with: mandate run --resume ${quoteIdForShell(this.runId)}`,
      });
    }
    this.screen.printLine(`The Temporal server at ${address} isn't responding. Looking for another server ...`);
    // Pending retries would fail on a closed connection.
    const gone = this.session;
    setTimeout(() => void gone.close(), CLOSE_AFTER_MS).unref();
    while (!this.leaving.signal.aborted) {
      try {
        this.session = await connect(this.options.config, (line) => this.screen.printLine(line));
        this.screen.printLine(`Connected to the server at ${this.session.environment.address}.`);
        return;
      } catch (error) {
        if (!(error instanceof NoServer)) throw error;
        this.screen.printLine(`${escapeControls(error.message)} Retrying ...`);
        await sleep(RETRY_MS);
      }
    }
  }

  private getStopServerQuestion(): string | undefined {
    if (this.session.environment.source !== 'embedded') return undefined;
    return (
      `Stop the server for run ${escapeControls(this.runId)}? Running command agents will fail unless they have repeatable: true in the pipeline.\n` +
      `Continue the run later with: mandate run --resume ${quoteIdForShell(this.runId)}\n` +
      'To stop the server, press Ctrl-C again, or type y and press Enter. To keep the server running, press Enter.'
    );
  }

  private continuationHint(): string {
    const sleeps = this.session.environment.source === 'embedded';
    return (
      `Run ${escapeControls(this.runId)} ${sleeps ? 'is stopped. Continue the run' : 'continues. Follow it'} with: ` +
      `mandate run --resume ${quoteIdForShell(this.runId)}`
    );
  }

  private handleAnswer(line: string): void {
    if (!this.leaving.handleAnswerIfAsked(line) && line.trim() !== '')
      this.screen.printLine(
        `Run ${escapeControls(this.runId)} doesn't need a decision from you right now, so your input was ignored.`,
      );
  }
}

/** Handles Ctrl-C and SIGTERM. Asks for confirmation if leaving would stop the run. */
export class InterruptHandler {
  private readonly controller = new AbortController();
  private readonly question: () => string | undefined;
  private readonly say: (line: string) => void;
  private asked = false;

  /** `question` returns the confirmation to ask for, or undefined to leave immediately. */
  constructor(question: () => string | undefined, say: (line: string) => void) {
    this.question = question;
    this.say = say;
    process.on('SIGINT', this.interrupt);
    process.on('SIGTERM', this.terminate);
  }

  /** Aborts when the user leaves, with the exit code as its reason. */
  get signal(): AbortSignal {
    return this.controller.signal;
  }

  /** Reads the answer if the question was asked. */
  readonly handleAnswerIfAsked = (line: string): boolean => {
    if (!this.asked) return false;
    this.asked = false;
    if (/^\s*y(es)?\s*$/i.test(line)) this.controller.abort(EXIT_INTERRUPTED);
    else this.say('Continuing.');
    return true;
  };

  private readonly interrupt = (): void => {
    if (this.signal.aborted) return this.say('Completing running actions ...');
    const question = this.asked ? undefined : this.question();
    if (question === undefined) return this.controller.abort(EXIT_INTERRUPTED);
    this.asked = true;
    this.say(question);
  };

  private readonly terminate = (): void => this.controller.abort(EXIT_TERMINATED);
}

// The exit codes of shells for SIGINT and SIGTERM.
const EXIT_INTERRUPTED = 130;
const EXIT_TERMINATED = 143;

/** Returns the address of a request, or undefined without a page. At a terminal, the local page's link signs in. */
export async function findRequestLink(requestId: string, config: Config): Promise<string | undefined> {
  const path = `/requests/${encodeURIComponent(requestId)}`;
  const remote = config.url ?? config.page.url;
  if (remote !== undefined) return `${remote.replace(/\/$/, '')}${path}`;
  const page = (await findRunningPageServer(config.dataFolder))?.page;
  // Agents could find a link that signs in if it were written to a file.
  if (page === undefined || !process.stderr.isTTY) return page && `${page}${path}`;
  const { createPageLink } = await import('../setup/page-link.ts');
  const shown = await withOptionalStore(config, (store) => createPageLink(page, config, store));
  return shown?.signIn?.replace('#', `?next=${path}#`) ?? `${page}${path}`;
}
