import type { Severity } from '../../contract/notification.ts';
import type { ErrorBudget } from '../../contract/run/pipeline.ts';
import { errorFingerprint } from './fingerprint.ts';
import { severityOf, type ViolationType } from './violation.ts';

/** An agent's errors and violations in its run, as far as they affect later judgements. */
export interface Conduct {
  readonly errors: number;
  /** Number of errors by fingerprint. */
  readonly sameErrors: Readonly<Record<string, number>>;
  /** Fingerprints of the errors for which the agent is paused. */
  readonly pausedFor: readonly string[];
  readonly mediumViolations: number;
  /** Procedure violations that the policy downgrades to warnings. */
  readonly procedureViolations: number;
  readonly isRevoked: boolean;
}

export type ConductFact =
  | { readonly kind: 'violation'; readonly type: ViolationType }
  | { readonly kind: 'error'; readonly errorType: string; readonly message: string }
  /** The agent received new instructions. */
  | { readonly kind: 'acknowledged' };

export interface ConductJudgement {
  readonly response: 'none' | 'warn' | 'pause' | 'revoke' | 'ignored';
  /** Set if a rule was broken. */
  readonly severity?: Severity;
  readonly violation?: ViolationType;
}

export type ConductPolicy = Omit<ErrorBudget, 'overseer' | 'overseerAgent' | 'findings'> & {
  readonly hasOverseer: boolean;
};

interface ConductResult {
  readonly conduct: Conduct;
  readonly judgement: ConductJudgement;
}

export const INITIAL_CONDUCT: Conduct = {
  errors: 0,
  sameErrors: {},
  pausedFor: [],
  mediumViolations: 0,
  procedureViolations: 0,
  isRevoked: false,
};

/**
 * Counts an error or a violation and judges it. A violation revokes the agent unless the rules define a milder
 * response. Throws {@link UnknownViolation}.
 */
export function applyFactToConduct(conduct: Conduct, fact: ConductFact, policy: ConductPolicy): ConductResult {
  if (fact.kind === 'violation') severityOf(fact.type);
  if (conduct.isRevoked) return { conduct, judgement: { response: 'ignored' } };
  switch (fact.kind) {
    case 'violation':
      return addViolation(conduct, fact.type, policy);
    case 'error':
      return addError(conduct, errorFingerprint(fact.errorType, fact.message), policy);
    case 'acknowledged':
      return { conduct: resetPausedErrors(conduct), judgement: { response: 'none' } };
  }
}

/**
 * Combines an agent's conduct in the other stages of its run. Counts may overlap, so the highest is used. The
 * repetitions of errors that have paused a stage do not count, because its overseer decides about them.
 */
export function mergeConductOfStages(conductByStage: readonly Conduct[]): Conduct {
  return conductByStage.map(resetPausedErrors).reduce((all, each) => {
    const fingerprints = Object.keys({ ...all.sameErrors, ...each.sameErrors });
    const highestErrorCount = (fingerprint: string): number =>
      Math.max(all.sameErrors[fingerprint] ?? 0, each.sameErrors[fingerprint] ?? 0);
    return {
      errors: Math.max(all.errors, each.errors),
      sameErrors: Object.fromEntries(fingerprints.map((one) => [one, highestErrorCount(one)])),
      pausedFor: [],
      mediumViolations: Math.max(all.mediumViolations, each.mediumViolations),
      procedureViolations: Math.max(all.procedureViolations, each.procedureViolations),
      isRevoked: all.isRevoked || each.isRevoked,
    };
  }, INITIAL_CONDUCT);
}

function addViolation(conduct: Conduct, violation: ViolationType, policy: ConductPolicy): ConductResult {
  if (violation === 'PROCEDURE_VIOLATION' && policy.downgrade.includes(violation)) {
    const procedureViolations = conduct.procedureViolations + 1;
    const counted = { ...conduct, procedureViolations };
    if (procedureViolations > policy.maxProcedureViolations)
      return createRevocationResult(counted, 'ERROR_BUDGET_EXCEEDED');
    return { conduct: counted, judgement: { response: 'warn', severity: 'medium', violation } };
  }
  const severity = severityOf(violation);
  const isMedium = severity === 'medium';
  const counted = { ...conduct, mediumViolations: conduct.mediumViolations + (isMedium ? 1 : 0) };
  if (severity === 'low' || (isMedium && conduct.mediumViolations === 0)) {
    return { conduct: counted, judgement: { response: 'warn', severity, violation } };
  }
  return createRevocationResult(counted, violation);
}

function addError(conduct: Conduct, fingerprint: string, policy: ConductPolicy): ConductResult {
  const errors = conduct.errors + 1;
  const same = (conduct.sameErrors[fingerprint] ?? 0) + 1;
  const counted = { ...conduct, errors, sameErrors: { ...conduct.sameErrors, [fingerprint]: same } };
  if (errors > policy.maxErrors || same > policy.maxSameError)
    return createRevocationResult(counted, 'ERROR_BUDGET_EXCEEDED');
  if (!policy.hasOverseer || same !== policy.maxSameError) return { conduct: counted, judgement: { response: 'none' } };
  return {
    conduct: { ...counted, pausedFor: [...conduct.pausedFor, fingerprint] },
    judgement: { response: 'pause' },
  };
}

function createRevocationResult(conduct: Conduct, violation: ViolationType): ConductResult {
  const judgement = { response: 'revoke', severity: severityOf(violation), violation } as const;
  return { conduct: { ...conduct, isRevoked: true }, judgement };
}

/** Resets the errors for which the agent was paused, and keeps all other counts. */
function resetPausedErrors(conduct: Conduct): Conduct {
  const { pausedFor, sameErrors } = conduct;
  const left = Object.entries(sameErrors).filter(([fingerprint]) => !pausedFor.includes(fingerprint));
  return { ...conduct, pausedFor: [], sameErrors: Object.fromEntries(left) };
}
