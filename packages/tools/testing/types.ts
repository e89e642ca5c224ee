// Tests read arguments and facts without a cast, as in `input.amount > 100`.
// oxlint-disable-next-line typescript/no-explicit-any
type Values = Readonly<Record<string, any>>;

export interface FakeMandateOptions {
  /** How long a call may wait for the test's decision, and `waitForRequest` for a call. Default: 3. */
  readonly timeoutSeconds?: number | undefined;
}

/** What a line of your rules would say besides its verdict. */
export interface VerdictTerms {
  /** The reason of a denial, which the model reads. */
  readonly because?: string | undefined;
  /** If false, an error of the tool is an ordinary failure, and no unknown outcome. */
  readonly irreversible?: boolean | undefined;
  /** The facts that the approver sees, such as `context.order.total`. If one changes, the call asks again. */
  readonly show?: readonly string[] | undefined;
}

export type Verdict = 'allow' | 'ask' | 'deny' | (VerdictTerms & { readonly verdict: 'allow' | 'ask' | 'deny' });

/** What rules would read. After an approver's edit, `input` has the edited arguments. */
export interface JudgedCall {
  readonly session: string;
  readonly tool: string;
  readonly input: Values;
  /** Empty if the tool has no option `context`. */
  readonly context: Values;
}

export type RecordedStatus =
  | 'waiting'
  | 'approved'
  | 'running'
  | 'done'
  | 'failed'
  | 'unknown'
  | 'denied'
  | 'rejected'
  | 'expired'
  | 'withdrawn'
  | 'watched';

/** A call at the time that the test has read it. Duplicate calls share one record, but each attempt has its own. */
export interface RecordedCall {
  /** The id of the action and of its request. */
  readonly id: string;
  readonly status: RecordedStatus;
  readonly session: string;
  readonly tool: string;
  /** The model's arguments, without edits. */
  readonly input: Values;
  readonly key?: string;
  readonly context?: Values;
  readonly edits?: Values;
  readonly result?: unknown;
  readonly error?: string;
  /** The number of this attempt, starting at 1. Only set once the call has failed temporarily. */
  readonly attempt?: number;
  /** Set while a `failed` call awaits its next attempt: the ISO time from which `runApproved` makes it. */
  readonly retryAt?: string;
  /** With `watched`: what Mandate would have done. */
  readonly would?: 'allow' | 'ask' | 'deny' | 'repeat' | 'fail';
}

/** A call or its id. It can be left out if only one call fits. */
type Target = Pick<RecordedCall, 'id'> | string | undefined;

export interface FakeMandate {
  /** The value of MANDATE_URL until `stop`. */
  readonly url: string;
  /** The value of MANDATE_AGENT_KEY until `stop`. */
  readonly agentKey: string;
  /** The calls so far, the oldest first. */
  readonly calls: RecordedCall[];

  /** Allows the calls of a tool, or of all tools. The latest choice counts, and a call without one asks. */
  allow(tool?: string, terms?: Pick<VerdictTerms, 'irreversible'>): void;
  ask(tool?: string, terms?: Pick<VerdictTerms, 'irreversible' | 'show'>): void;
  deny(tool?: string, terms?: Pick<VerdictTerms, 'because'>): void;
  /** Chooses verdicts by a function, which may run several times for a call. After undefined, earlier choices count. */
  judge(choose: (call: JudgedCall) => Verdict | undefined): void;

  /** Returns the oldest call that waits for a decision, as soon as there is one. */
  waitForRequest(tool?: string): Promise<RecordedCall>;
  /** Passes each new request to a function, which can decide it. It replaces the previous function. */
  onRequest(decide: (call: RecordedCall) => unknown): void;

  approve(call?: Target, decision?: { readonly edits?: Values | undefined }): void;
  /** A reason that starts with `Request changes:` asks the model for a corrected call. */
  reject(call?: Target, decision?: { readonly reason?: string | undefined }): void;
  /** Lets the deadline of a request pass, or that of an unused approval. */
  expire(call?: Target): void;
  /** Ends the delay of a call that awaits its retry, so that the next `runApproved` tries it again. */
  skipDelay(call?: Target): void;
  /** Answers the question "Did it happen?" about a call whose outcome is unknown. */
  settle(call: Target, outcome: 'happened' | 'did_not_happen'): void;

  /** Restores the variables. Rejects if a call has waited in vain, or if a function of the test has thrown. */
  stop(): Promise<void>;
}
