import type { NonDelegable } from '../../../contract/dispatch/non-delegable.ts';
import type { RuleMatch, RuleName } from '../../../judge/rules.ts';

/** Programs, a regular expression for what follows their first options, and what the command then does. */
export type Expression = readonly [programs: string, rest: RegExp, does?: string];

/** Commands with the same meaning for the judge, for the classifier of actions, or for both. */
export interface Entry {
  readonly rule?: RuleName;
  readonly advice?: RuleMatch['advice'];
  readonly effect?: NonDelegable;
  /** Patterns as in a rules file. After ` ! ` come the arguments that make the command harmless. */
  readonly commands: readonly (string | Expression)[];
}
