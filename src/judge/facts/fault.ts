import type { NamedSource } from './source.ts';

/** Why a fact could not be fetched, and what to do about it. */
export interface FactProblem {
  /** In Mandate's own words only. */
  readonly cause: string;
  /** Whole sentences for the model. They only suggest a retry if waiting can help. */
  readonly advice: string;
  /** The words of a server or of CEL, which may quote facts. Only the log gets them. */
  readonly detail?: string | undefined;
  /** Set if the cause quotes an expression from the rules, which the model doesn't see. */
  readonly isPrivate?: true;
}

export class FactFault extends Error {
  readonly source: NamedSource;
  readonly problem: FactProblem;

  constructor(source: NamedSource, problem: FactProblem) {
    super(problem.cause);
    this.source = source;
    this.problem = problem;
  }
}

/** Returns the advice for a failure that lasts until someone applies the remedy. */
export function leaveToPerson(remedy: string): string {
  return `Do not repeat the call. Tell the user that a person must first ${remedy}.`;
}

/** The advice for a failure that the call's arguments may have caused. */
export const CHECK_ARGUMENTS =
  "If an argument is wrong, correct it. Otherwise tell the user that it could not be done, and that the cause is in Mandate's log.";
