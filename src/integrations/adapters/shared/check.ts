/** How `mandate doctor` finds out whether a client runs the hook. */
export interface CheckAdapter {
  readonly offSwitch?: Switch;
  readonly describeSession: (trial: Trial) => Session;
  /** Returns whether the client trusts a hook, or undefined if it does not say. */
  readonly readTrust?: (project: string, command: string, env: NodeJS.ProcessEnv) => Promise<boolean | undefined>;
}

/** A setting that turns all hooks off: its files in the repository and the user's folder, in order of precedence. */
export interface Switch {
  readonly inProject: readonly string[];
  readonly ofUser: readonly string[];
  /** Finds the value. */
  readonly pattern: RegExp;
  readonly off: string;
}

export const DISABLE_ALL = { pattern: /"disableAllHooks"\s*:\s*(\w+)/, off: 'true' };

export interface Trial {
  readonly version: string;
  /** The address of the scripted model. */
  readonly url: string;
}

/** How to run one session without a terminal, with the user's settings and another model. */
export interface Session {
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Files in the session's folder. */
  readonly files?: Readonly<Record<string, string>>;
}

// Harmless even if an administrator's settings keep the real model.
export const PROMPT = 'Reply with OK.';
export const KEY = 'mandate-doctor';
/** The only name in the scripted model's list of models. */
export const MODEL = 'mandate-doctor';
