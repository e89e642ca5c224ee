import { z } from 'zod';
import {
  KnownPersonOrGroup,
  MAX_APPROVERS,
  APPROVAL_TIMEOUT_SECONDS,
  type ApprovalTerms,
  type ApproverSet,
} from '../../contract/approval/terms.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import { findBuiltIn, Kind, getReversibility } from '../../contract/dispatch/kinds.ts';
import {
  isHookCall,
  isToolPattern,
  isToolSubject,
  listMatchingNames,
  subjectOf,
  type Aimed,
} from '../../contract/dispatch/subject.ts';
import { createSecondsSchema } from '../../contract/seconds-schema.ts';
import { ApprovalSettings } from '../../contract/run/pipeline.ts';
import { advanceRequest } from './deadline.ts';
import { openApproval } from './opening.ts';
import { allowsVeto, eligibleApprovers, formatUpToFiveNames, isRequester, remainingVotes } from './quorum.ts';
import { isInSet } from './sets.ts';
import { isEnded, type ApprovalState } from './state.ts';

const People = z.array(KnownPersonOrGroup).max(MAX_APPROVERS);
type People = z.infer<typeof People>;

/** The minimum requirements for requests. A rule without fields requires one approval. */
export const WrittenRule = z
  .strictObject({
    /** Who may approve. Default: the approvers of the request. */
    approvers: People.min(1, 'the approvers must include at least one person or group').optional(),
    /** How many of them have to approve, regardless of other votes. */
    quorum: z.int().min(1).max(MAX_APPROVERS).default(1),
    /** One rejection ends the request. */
    veto: z.boolean().default(true),
    /** The longest time that a request may be open, including its escalations. Default: unlimited. */
    maxSeconds: createSecondsSchema(2, 31_536_000).default(Infinity),
    /** Who must be asked before half of `maxSeconds` has passed. They may also decide. */
    atHalfTime: People.default([]),
    /** Approvals need a reason too, not only rejections. */
    needsReason: z.boolean().default(false),
    /** Allows `approval: none`. */
    allowNone: z.boolean().default(false),
    /** Allows `onTimeout: approve`. */
    allowSilence: z.boolean().default(false),
    /** Below this confidence people are asked, even if the rules or a standing approval would allow the action. */
    minConfidence: z.number().min(0).max(1).default(0),
  })
  .superRefine(({ approvers, atHalfTime, maxSeconds, allowNone, minConfidence }, context) => {
    if (atHalfTime.length > 0 && maxSeconds === Infinity) {
      context.addIssue({
        code: 'custom',
        path: ['maxSeconds'],
        message: 'maxSeconds must be set if atHalfTime is set',
      });
    }
    if (allowNone && minConfidence > 0 && approvers === undefined) {
      const message = 'approvers must say who decides if the confidence is below minConfidence';
      context.addIssue({ code: 'custom', path: ['approvers'], message });
    }
  });

/** The name of the rule for irreversible actions. Other rules have the names of kinds and tools. */
export const IRREVERSIBLE = 'irreversible';
const Written = z.record(
  z
    .string()
    .refine(
      (name) => Kind.safeParse(name).success || isToolPattern(name),
      'a rule must have the name of a kind of action (lower-case letters, digits, _ and -), or tool:NAME for a tool',
    ),
  WrittenRule,
);

/** The approval rules of the configuration file, by kind and for irreversible actions. */
export const MinimumApprovalRules = Written.superRefine((rules, context) => {
  if (rules[IRREVERSIBLE]?.allowSilence === true) {
    const message = 'allowSilence must be false, because a timeout must not approve an irreversible action';
    context.addIssue({ code: 'custom', path: [IRREVERSIBLE, 'allowSilence'], message });
  }
  for (const name of Object.keys(rules)) {
    // The modules of configured kinds are loaded later, so unknown kinds count as reversible here.
    const reversible = (getReversibility(name)?.possible ?? 'yes') === 'yes';
    const rule = minimumRuleFor(rules, { kind: name, reversible });
    const { approvers, quorum, where } = rule;
    const isFew = approvers !== undefined && approvers.length < quorum && approvers.every((each) => 'id' in each);
    if (!isFew) continue;
    const places = where.join(' and ');
    const message =
      approvers.length === 0
        ? `no approver is in both ${places}; add the same approvers to both`
        : `the rule requires ${requiredApproversText(rule)}, which is impossible; add approvers or lower the quorum in ${places}`;
    context.addIssue({ code: 'custom', path: [name], message });
  }
});
export type MinimumApprovalRules = z.infer<typeof Written>;

/** The requirements for one action, and where they are configured. */
export interface MinimumApprovalRule extends z.infer<typeof WrittenRule> {
  readonly where: readonly string[];
}

const NO_RULE: MinimumApprovalRule = {
  where: [],
  quorum: 0,
  veto: false,
  maxSeconds: Infinity,
  atHalfTime: [],
  needsReason: false,
  allowNone: true,
  allowSilence: true,
  minConfidence: 0,
};

/** The default for irreversible actions: one approval. */
const SOMEBODY: MinimumApprovalRule = {
  ...NO_RULE,
  where: ['approvals.rules.irreversible (default)'],
  quorum: 1,
  allowNone: false,
  allowSilence: false,
};

const WAIVED: MinimumApprovalRule = { ...SOMEBODY, where: [], allowNone: true };

/** Returns the requirements for an action: the rule of its kind and, if it is irreversible, the rule `irreversible`. */
export function minimumRuleFor(
  rules: MinimumApprovalRules,
  { kind, reversible }: { readonly kind: string; readonly reversible: boolean },
): MinimumApprovalRule {
  if (kind === TOOL_CALL || isToolSubject(kind))
    return combineRules(rules, [...listMatchingNames(Object.keys(rules), kind), TOOL_CALL, IRREVERSIBLE]);
  const own = findRuleByName(rules, kind) ?? NO_RULE;
  // Its executor only opens a pull request that a completed push names, and the push had to satisfy the rules.
  if (reversible || findBuiltIn(kind) === 'github_pull_request') return own;
  return combineToStricterRule(own, findRuleByName(rules, IRREVERSIBLE) ?? SOMEBODY);
}

/** With `approval: rules`, an `allow` rule replaces the default for irreversible actions, but no configured rule. */
export function waiveDefaultMinimum(rules: MinimumApprovalRules): MinimumApprovalRules {
  return { [IRREVERSIBLE]: WAIVED, ...rules };
}

/** Returns what a kind needs although a rule allows it. If it isn't loaded here, only its own approval rule is certain. */
export function minimumRuleForRuledKind(rules: MinimumApprovalRules, kind: string): MinimumApprovalRule {
  const reversible = (getReversibility(kind)?.possible ?? 'yes') === 'yes';
  return minimumRuleFor(waiveDefaultMinimum(rules), { kind, reversible });
}

/** Returns rules under which a reversible kind has the requirements of an irreversible one. */
export function treatAsIrreversible(
  rules: MinimumApprovalRules,
  kind: string,
  followsRules: boolean,
): MinimumApprovalRules {
  return {
    ...rules,
    [kind]: minimumRuleFor(followsRules ? waiveDefaultMinimum(rules) : rules, { kind, reversible: false }),
  };
}

/**
 * Returns the requirements for a call of a tool. Only configured rules count, since the rules file may allow a call. A
 * hook's call falls only under the rules that name its tool.
 */
export function minimumRuleForCall(rules: MinimumApprovalRules, call: Aimed): MinimumApprovalRule {
  const kind = subjectOf(call);
  return isHookCall(call)
    ? combineRules(rules, listMatchingNames(Object.keys(rules), kind))
    : minimumRuleFor(rules, { kind, reversible: false });
}

function combineRules(rules: MinimumApprovalRules, names: readonly string[]): MinimumApprovalRule {
  return names.flatMap((name) => findRuleByName(rules, name) ?? []).reduce(combineToStricterRule, NO_RULE);
}

/**
 * Kinds that need an approval even if the stage has `approval: none`, unless they have their own rule. They could keep
 * operators from being notified.
 */
const ASKED_BY_DEFAULT = ['notify_routing_update'];

export function isRoutingUpdateWithoutRule(rules: MinimumApprovalRules, kind: string): boolean {
  return ASKED_BY_DEFAULT.includes(kind) && !Object.hasOwn(rules, kind);
}

function findRuleByName(rules: MinimumApprovalRules, name: string): MinimumApprovalRule | undefined {
  const rule = Object.hasOwn(rules, name) ? rules[name] : undefined;
  // A derived rule already says where it comes from.
  return rule && { where: [`approvals.rules.${name}`], ...rule };
}

function combineToStricterRule(a: MinimumApprovalRule, b: MinimumApprovalRule): MinimumApprovalRule {
  const inBoth = a.approvers?.filter((each) => includesEntry(b.approvers, each));
  return {
    where: [...new Set([...a.where, ...b.where])],
    approvers: b.approvers === undefined ? a.approvers : (inBoth ?? b.approvers),
    quorum: Math.max(a.quorum, b.quorum),
    veto: a.veto || b.veto,
    maxSeconds: Math.min(a.maxSeconds, b.maxSeconds),
    atHalfTime: [...a.atHalfTime, ...b.atHalfTime.filter((each) => !includesEntry(a.atHalfTime, each))],
    needsReason: a.needsReason || b.needsReason,
    allowNone: a.allowNone && b.allowNone,
    allowSilence: a.allowSilence && b.allowSilence,
    minConfidence: Math.max(a.minConfidence, b.minConfidence),
  };
}

/** Returns whether a list contains the same entry. Members of groups are unknown here. */
function includesEntry(people: People = [], entry: People[number]): boolean {
  return people.some((each) => JSON.stringify(each) === JSON.stringify(entry));
}

/** Facts that do not come from the request itself. */
interface Known {
  /** In a trusted namespace, such as a development machine, people may approve their own requests. */
  readonly trustNamespace: boolean;
  /** The stored groups of a person. The groups in a request are only claims. */
  readonly groupsOf: (id: string) => readonly string[];
}

/**
 * Returns how a request falls short of a rule, in one line, or undefined if it satisfies the rule. An invalid request
 * never satisfies one.
 *
 * Actions with a standing approval need no further approval, so they are not checked. The request for a standing
 * approval must satisfy the rules of every kind that it covers.
 */
export function findRuleViolation(
  rule: MinimumApprovalRule,
  requestTerms: z.input<typeof ApprovalTerms> | 'none',
  known: Known,
): string | undefined {
  if (rule.where.length === 0 || (rule.allowNone && requestTerms === 'none')) return undefined;
  const needed = `${requiredApproversText(rule)}${known.trustNamespace ? '' : ' other than the requester'}`;
  const see = `; this requirement is set in ${rule.where.join(' and ')}; show all approval rules with: mandate rules`;
  if (requestTerms === 'none') return `approval: must ask ${needed}, but is set to none${see}`;

  const opened = openApproval(requestTerms, 0);
  if (!opened.ok) return opened.message;
  const { state } = opened;
  const fault =
    validateRequiredApprovals(rule, state, known, needed) ??
    validateVeto(rule, state) ??
    validateSilence(rule, state) ??
    validateTimeLimits(rule, state, known);
  return fault && `${fault}${see}`;
}

/** Returns an error if the request could be approved by fewer of the required people. */
function validateRequiredApprovals(
  rule: MinimumApprovalRule,
  state: ApprovalState,
  known: Known,
  needed: string,
): string | undefined {
  const { sets = [], ...withoutSets } = state.terms;
  const { rule: own } = withoutSets;
  const countsTowardQuorum = (id: string): boolean =>
    (known.trustNamespace || !isRequester(state.terms, id)) &&
    (rule.approvers === undefined || isPersonAmong([...rule.approvers, ...rule.atHalfTime], id, known));
  // Includes the approvers of all escalation levels.
  const others = eligibleApprovers(advanceRequest(state, Infinity)).filter(({ id }) => !countsTowardQuorum(id));
  const isEnough = (set: ApproverSet): boolean =>
    set.quorum - others.filter((person) => isInSet(person, set)).length >= rule.quorum;
  if (sets.some(isEnough)) return undefined;
  // Assume that the other approvers fill as many places as they can.
  const { approvals, groups = [{ group: undefined, approvals }] } = remainingVotes({ ...state, terms: withoutSets });
  const left = groups.map(({ group, approvals: places }) => {
    const rivals = others.filter((each) => group === undefined || each.groups.includes(group));
    return Math.max(0, places - rivals.length);
  });
  if (left.reduce((sum, places) => sum + places, 0) >= rule.quorum) return undefined;
  const besides =
    others.length === 0
      ? ''
      : `; replace ${formatUpToFiveNames(others, 'and')}, who may decide too, or raise the quorum`;
  return `rule.quorum: must require ${needed}, given ${JSON.stringify(own.quorum)}${besides}`;
}

function validateVeto(rule: MinimumApprovalRule, { terms }: ApprovalState): string | undefined {
  if (!rule.veto || allowsVeto(terms)) return undefined;
  return `rule: one rejection must end the request; ${terms.rule.majority ? 'remove majority' : 'set veto to true'}`;
}

function validateSilence(rule: MinimumApprovalRule, { terms }: ApprovalState): string | undefined {
  const isSilent = terms.onTimeout === 'approve' && !rule.allowSilence;
  return isSilent
    ? 'onTimeout: must not approve the request, given approve; choose reject, suspend, escalate or cancelRun'
    : undefined;
}

/** Returns an error if the request may stay open for too long or asks the required people too late. */
function validateTimeLimits(
  { maxSeconds, atHalfTime }: MinimumApprovalRule,
  state: ApprovalState,
  known: Known,
): string | undefined {
  const seconds = (advanceRequest(state, Infinity).endedAtMs ?? Infinity) / 1_000;
  if (seconds > maxSeconds) {
    const given = seconds === Infinity ? 'onTimeout suspend' : `${seconds} seconds with all escalation levels`;
    return `timeoutSeconds: must end the request within ${maxSeconds} seconds, given ${given}`;
  }
  const half = advanceRequest(state, maxSeconds * 500);
  const missing = atHalfTime.filter((each) => !half.approvers.some(({ id }) => isPersonAmong([each], id, known)));
  if (isEnded(half) || missing.length === 0) return undefined;
  return `escalation: must ask ${approversText(missing)} within ${maxSeconds / 2} seconds, given ${formatUpToFiveNames(half.approvers, 'and')}`;
}

function isPersonAmong(people: People, id: string, { groupsOf }: Known): boolean {
  return people.some((each) => ('id' in each ? each.id === id : groupsOf(id).includes(each.group)));
}

/** Returns whether the agent's confidence is too low. A missing value counts as 0. */
export function isConfidenceTooLow({ minConfidence }: MinimumApprovalRule, confidence = 0): boolean {
  return confidence < minConfidence;
}

/**
 * Returns the approval settings of a rule, for actions whose stage names no approvers. Returns undefined if the rule
 * names none either.
 */
export function toApprovalSettings({
  approvers,
  quorum,
  maxSeconds,
  atHalfTime,
}: MinimumApprovalRule): ApprovalSettings | undefined {
  if (approvers === undefined) return undefined;
  const timeoutSeconds = Math.min(maxSeconds, APPROVAL_TIMEOUT_SECONDS);
  const next = { afterSeconds: Math.floor(timeoutSeconds / 2), to: atHalfTime };
  const escalation = atHalfTime.length === 0 ? [] : [next];
  return ApprovalSettings.parse({ approvers, rule: { quorum }, timeoutSeconds, escalation });
}

/** Returns `2 of ana, group:owners`, or `2 people`. */
export function requiredApproversText({ approvers, quorum }: MinimumApprovalRule): string {
  if (approvers !== undefined) return `${quorum} of ${approversText(approvers)}`;
  return quorum === 1 ? '1 person' : `${quorum} people`;
}

export function approversText(people: People): string {
  return people.map((each) => ('id' in each ? each.id : `group:${each.group}`)).join(', ') || 'nobody';
}
