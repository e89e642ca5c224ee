import type { Action } from '../../contract/action.ts';
import type { NonDelegable } from '../../contract/dispatch/non-delegable.ts';
import {
  ANY_REVERSIBLE_KIND,
  type StandingApproval,
  type StandingApprovalRecord,
  type StandingApprovalScope,
} from '../../contract/standing-approval.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { matchesTarget } from './target-pattern.ts';

/** The action that a standing approval may cover. */
export interface CoverageQuery {
  readonly action: Action;
  readonly agent: string;
  readonly run: string;
  readonly reversible: boolean;
  /** The restricted classes of the action. A standing approval covers none of them. */
  readonly nonDelegable: readonly NonDelegable[];
  /** This draft has already used the standing approval, so it needs no second use. */
  readonly used?: boolean;
}

export type Coverage = { readonly ok: true } | { readonly ok: false; readonly reason: string };

// Standing approvals never cover requests for standing approvals.
const OWN_KINDS = /^mandate_/;

/**
 * Returns whether a standing approval covers an action at `nowMs`. Refuses everything that is not clearly in its scope.
 */
export function checkCoverage(
  standingApproval: StandingApprovalRecord,
  question: CoverageQuery,
  nowMs: number,
): Coverage {
  const reason =
    findLapseReason(standingApproval, question, nowMs) ??
    findExclusionReason(question) ??
    findScopeMismatch(standingApproval.scope, question);
  return reason === undefined
    ? { ok: true }
    : { ok: false, reason: `standing approval ${standingApproval.id} does not apply: ${reason}` };
}

/** Describes a standing approval in one line: `github_comment to repo=acme/* by packer, amount at most 250.00`. */
export function standingApprovalText({ scope }: Pick<StandingApproval, 'scope'>): string {
  const { kinds, targets, agents, run, maxAmounts } = scope;
  const most = Object.entries(maxAmounts).map(([pointer, amount]) => `${pointer} at most ${amount}`);
  return [
    `${kinds.join(' or ')} to ${targets.map(formatTargetPattern).join(' or ')} by ${agents.join(' or ')}${run === undefined ? '' : ` in run ${run}`}`,
    ...most,
  ].join(', ');
}

function findLapseReason(
  standingApproval: StandingApprovalRecord,
  { used = false }: CoverageQuery,
  nowMs: number,
): string | undefined {
  const { withdrawnAt, withdrawnBy, withdrawnBecause, expiresAt, uses, maxUses } = standingApproval;
  if (withdrawnAt !== null) return `${withdrawnBy} withdrew the approval at ${withdrawnAt}: ${withdrawnBecause}`;
  // The condition also refuses an invalid time.
  if (!(nowMs < Date.parse(expiresAt))) return `the approval expired at ${expiresAt}`;
  if (!used && uses >= maxUses) return `all uses of the approval are spent (${uses} of ${maxUses})`;
  return undefined;
}

function findExclusionReason({ action, nonDelegable }: CoverageQuery): string | undefined {
  if (nonDelegable.length > 0) return `a standing approval cannot cover restricted effects: ${nonDelegable.join(', ')}`;
  if (OWN_KINDS.test(action.kind)) return 'a standing approval cannot cover requests for standing approvals';
  return undefined;
}

function findScopeMismatch(
  { kinds, agents, run, targets, maxAmounts }: StandingApprovalScope,
  { action, agent, run: its, reversible }: CoverageQuery,
): string | undefined {
  const { kind, target, payload } = action;
  if (!kinds.some((each) => each === kind)) {
    if (!kinds.includes(ANY_REVERSIBLE_KIND)) return `the scope does not include actions of the kind ${kind}`;
    if (!reversible) return `the scope must name the kind ${kind}, because the action cannot be undone`;
  }
  if (!agents.includes(agent)) return `it does not cover actions of agent ${agent}`;
  if (run !== undefined && run !== its) return `the scope does not include run ${its}`;
  if (!targets.some((pattern) => matchesTarget(pattern, target)))
    return 'the scope does not include the target of the action';
  return findAmountRefusalReason(maxAmounts, payload);
}

function findAmountRefusalReason(
  maxAmounts: StandingApprovalScope['maxAmounts'],
  payload: JsonObject,
): string | undefined {
  for (const [pointer, most] of Object.entries(maxAmounts)) {
    const amount = toDecimalText(readJsonPointer(payload, pointer));
    if (amount === undefined) return `the payload must have a decimal number of at least 0 at ${pointer}`;
    if (!isDecimalAtMost(amount, most)) return `the payload may have at most ${most} at ${pointer}, given ${amount}`;
  }
  return undefined;
}

/** Returns the member at a JSON Pointer (RFC 6901), or undefined. */
function readJsonPointer(payload: JsonObject, pointer: string): Json | undefined {
  let at: Json | undefined = payload;
  for (const step of pointer.split('/').slice(1)) {
    if (/~(?![01])/.test(step) || typeof at !== 'object' || at === null) return undefined;
    const name = step.replaceAll('~1', '/').replaceAll('~0', '~');
    // Lists have only the indexes that RFC 6901 defines.
    if (Array.isArray(at) && !/^(0|[1-9]\d*)$/.test(name)) return undefined;
    at = Object.hasOwn(at, name) ? (at as { readonly [name: string]: Json })[name] : undefined;
  }
  return at;
}

function formatTargetPattern(target: StandingApprovalScope['targets'][number]): string {
  return Object.entries(target)
    .map(([name, pattern]) => `${name}=${pattern}`)
    .join(' and ');
}

// Allows a single spelling of each number, so that no later program reads another value.
const DECIMAL = /^(0|[1-9]\d{0,99})(\.\d{1,100})?$/;

/**
 * Converts a non-negative number or decimal text to decimal text, or returns undefined. Integers beyond the exact range
 * were rounded and are refused.
 */
function toDecimalText(value: Json | undefined): string | undefined {
  if (typeof value === 'number') {
    if (Number.isInteger(value) && !Number.isSafeInteger(value)) return undefined;
    return toDecimalText(JSON.stringify(value));
  }
  return typeof value === 'string' && DECIMAL.test(value) ? value : undefined;
}

/** Compares decimal texts exactly, without floating-point rounding. */
function isDecimalAtMost(amount: string, maximum: string): boolean {
  const [a, b] = [splitDecimal(amount), splitDecimal(maximum)];
  if (a.whole.length !== b.whole.length) return a.whole.length < b.whole.length;
  // Digits of the same length compare as text. The shorter fraction is filled with zeros.
  const length = Math.max(a.fraction.length, b.fraction.length);
  return a.whole + a.fraction.padEnd(length, '0') <= b.whole + b.fraction.padEnd(length, '0');
}

function splitDecimal(decimal: string): { readonly whole: string; readonly fraction: string } {
  const [whole = '', fraction = ''] = decimal.split('.');
  return { whole, fraction };
}
