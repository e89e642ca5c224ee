import type { Client } from '@temporalio/client';
import type { z } from 'zod';
import type { Mandate } from '../client/mandate.ts';
import type { WrittenConfig } from '../config/file.ts';
import type { PlanStep } from '../contract/agent/exact-plan.ts';
import type { IncomingDecision } from '../contract/approval/decision.ts';
import type { InboxItem } from '../contract/approval/request.ts';
import type { DispatchOutcome } from '../contract/dispatch/dispatch.ts';
import type { Notification } from '../contract/notification.ts';
import type { Pipeline } from '../contract/run/pipeline.ts';
import type { RunReport, RunRequest, RunView } from '../contract/run/run.ts';
import type { KindDefinition } from '../kinds/define-kind.ts';
import type { ShortPipeline } from '../contract/run/short-pipeline.ts';

/** What `defineKind` returns. */
export type TestKind = KindDefinition<unknown, unknown, never>;

export interface TestMandateOptions {
  /** Your kinds of action by name. They replace kinds of the same name in `config`. */
  readonly kinds?: Readonly<Record<string, TestKind>>;
  /** A configuration file or its content, with approval rules, limits and tiers. Default: none. */
  readonly config?: string | URL | WrittenConfig;
  /** The rules for actions. Each field replaces that of the `rules` section in `config`. */
  readonly rules?: {
    /** The kinds that the rules govern, or `all` of your own. */
    readonly kinds?: readonly string[] | 'all';
    /** Default: `mandate.rules.yaml` beside the configuration file, or else in the working folder. */
    readonly file?: string | URL;
    /** The rules as YAML, instead of a file. */
    readonly text?: string;
  };
  /** People who are in no group. */
  readonly people?: readonly string[];
  /** The members of each group. */
  readonly groups?: Readonly<Record<string, readonly string[]>>;
  /** Settings, credentials of kinds and variables of agents. Of your own environment, only PATH is used. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Channels that pipelines name, besides `log`, `mail`, `ntfy`, `slack` and those in `config`. */
  readonly channels?: readonly string[];
  /** Requires proofs of identity, as in production. `start`, `approve` and `reject` then sign. Default: false. */
  readonly requireProofs?: boolean;
  /** Starts Temporal's web interface. Default: false. */
  readonly ui?: boolean;
  /** How long each wait may take before it throws. Default: 30. */
  readonly timeoutSeconds?: number;
}

/** A private Mandate with its own Temporal server. */
export interface TestMandate {
  /** A plain Temporal client of the server. */
  readonly client: Client;
  /** What `createMandate(client)` returns: pauses, standing approvals, the ledger and more. */
  readonly library: Mandate;
  /** `host:port` of the Temporal server. The namespace is `default`. */
  readonly address: string;
  /** The URL of Temporal's web interface, with the option `ui`. */
  readonly uiAddress: string | undefined;
  /** The data folder, which `close` removes. */
  readonly dataFolder: string;
  /** The notifications that channels would have sent so far. */
  readonly notifications: readonly TestNotification[];
  /** Starts a run. Throws `InvalidInput` with the location of each mistake. */
  start(options: TestRunOptions): Promise<TestRun>;
  /** Returns a run that the test has started through `client` or `library`, by its workflow id. */
  getRun(workflowId: string): TestRun;
  /** Returns the personal token of one of the `people`, or of a member of the `groups`. */
  getToken(person: string): string;
  /** Stops the agents, the workers and the server, and removes the data. Can be called repeatedly. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

export interface TestNotification extends Notification {
  readonly channel: string;
}

export interface TestRunOptions {
  /** A pipeline file, or a pipeline. */
  readonly pipeline: string | URL | z.input<typeof Pipeline> | ShortPipeline;
  readonly inputs?: RunRequest['inputs'];
  /** Default: `tester`. */
  readonly requester?: string;
  /** Default: a new id. */
  readonly runId?: string;
  /** The folder in which commands run. Default: that of the pipeline file, or else the working folder. */
  readonly baseDirectory?: string | URL;
  /**
   * Stages whose deadlines pass within seconds. If a stage declares several approvals, name one: `STAGE/KIND`,
   * `STAGE/plan`, `STAGE/overseer`, or `STAGE/CATEGORY` for findings. All other deadlines stay as they are.
   */
  readonly shortenDeadlines?: readonly string[];
}

export interface RequestFilter {
  /** The name of a stage. In a `forEach`, `review` matches all entries, and `review[0]` the first. */
  readonly stage?: string;
  /** The kind of the action, or `gate`, or `plan`. */
  readonly kind?: string;
}

export interface TestRun {
  readonly runId: string;
  readonly workflowId: string;
  /**
   * Waits for the next request that this method has not yet returned, even if it has ended in the meantime. Throws at
   * once if the run ends without one.
   */
  waitForRequest(filter?: RequestFilter): Promise<TestRequest>;
  /** Waits until the run's status meets a condition, and returns it. Throws at once if the run ends otherwise. */
  waitUntil(condition: (run: RunView) => boolean): Promise<RunView>;
  /** Waits for the end of the run and returns its report, also if it has failed or was rejected. */
  result(): Promise<RunReport>;
  /** Returns the actions with their outcomes, oldest first. Proposals that violate a stage are only in the report. */
  effects(): Promise<DispatchOutcome[]>;
  /** Writes the histories of the run, its stages, requests and actions to a folder, and returns the files. */
  saveHistories(folder: string | URL): Promise<string[]>;
}

/** A decision. Default `digest`: that of the request's current action. */
export interface TestDecision extends Pick<IncomingDecision, 'reason' | 'digest' | 'group' | 'edits'> {
  readonly by: string;
  /** The numbers of an exact plan's steps to untick, in addition to any that are already unticked. */
  readonly skip?: readonly number[];
}

/** A step of an exact plan. */
export interface TestStep extends Pick<PlanStep, 'title' | 'action' | 'irreversible' | 'warnings' | 'asks' | 'change'> {
  /** Counted from 1. */
  readonly number: number;
  readonly kind: string;
  readonly isSkipped: boolean;
}

/** A request as it was when it was read. Each method returns its new state. */
export interface TestRequest extends InboxItem {
  /** The steps of an exact plan, in order. Empty for any other request. */
  readonly steps: readonly TestStep[];
  /** Approves, with `edits` if they are given. Throws `DecisionRefusedError` if the decision does not count. */
  approve(decision: string | TestDecision): Promise<TestRequest>;
  /** Rejects. Throws `DecisionRefusedError` if the decision does not count. */
  reject(decision: Omit<TestDecision, 'edits' | 'skip'>): Promise<TestRequest>;
  /**
   * Lets time pass for this open request alone, such as `'4h'` or a number of seconds. Its reminders, escalations and
   * deadline happen in order before this returns.
   */
  skipTime(duration: string | number): Promise<TestRequest>;
  /** Waits until the request has ended. */
  waitForEnd(): Promise<TestRequest>;
}
