import type { FactSources } from './facts/source.ts';
import type { LineSet } from './matching.ts';

export interface RuleSet extends LineSet {
  /** Whether calls are only recorded and never refused. */
  readonly isShadow: boolean;
  /** Set if the built-in rules are only on by default. */
  readonly impliesBuiltIn?: true;
  /** The people who decide about calls. Default: the person who runs the agent. */
  readonly approvers?: readonly string[];
  readonly waitSeconds: number;
  /** The section `facts`. */
  readonly factSources?: FactSources;
}

export interface LoadedRules {
  readonly rules: RuleSet;
  /** The mistakes in the file. While it has any, `rules` are the default rules. */
  readonly faults?: string | undefined;
  /** The SHA-256 of `text`, in hexadecimal. */
  readonly version?: string;
  /** The text of the rules file, unless it is missing or has mistakes. */
  readonly text?: string;
  /** Set if `text` lacks `version`, so its `allow` rules must not judge a call. */
  readonly isUnversioned?: true | undefined;
  /** Set if a server has found no rules file for the tools of agents. */
  readonly isMissing?: true;
}

/** Begins stored rules that had no `version`, before the digest of the original, which stays in `rule_versions`. */
export const CONVERTED_HEADING = '# Converted to version 2 from ';
