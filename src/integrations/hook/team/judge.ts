import { basename } from 'node:path';
import type { HookMessageInput } from '../../../contract/agent/team-hook.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { redactReason } from '../../../judge/grounds.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import { truncate } from '../../../values/truncate.ts';
import type { RuleDecision } from '../../coding-judge/hook/decide.ts';
import type { FurtherRules } from '../../coding-judge/hook/further-rules.ts';
import type { HookCall } from '../../coding-judge/hook/message.ts';
import { getLocalPlatform } from '../../coding-judge/local-context.ts';
import { hasExpressions } from '../../../judge/default-rules.ts';
import { redactSecrets } from '../../../values/secrets.ts';
import { judgeHere } from '../judge-here.ts';
import { toRuleSet, type TeamCopy } from './copy.ts';

export type TeamCall = NonNullable<HookMessageInput['call']>;

/** A call that a laptop has judged by the rules of its project and those of its team. */
export interface JudgedForTeam extends Awaited<ReturnType<typeof judgeHere>> {
  /** What the server learns of every call. It has no arguments. */
  readonly about: TeamCall;
  /** Returns what the server needs to ask people. */
  readonly describeWhole: () => Promise<TeamCall>;
}

const MAX_TEXT = 2_000;

/** Returns the restrictions that an operator has applied, if there are any. */
export async function loadTeamRules({ rules }: TeamCopy): Promise<FurtherRules[]> {
  if (rules.lines.length === 0) return [];
  const plain = toRuleSet(rules);
  const ready = hasExpressions(plain) ? (await import('../../../judge/conditions.ts')).withConditions(plain) : plain;
  return [{ rules: ready, origin: "on your team's server", isFinal: true }];
}

export async function judgeForTeam(call: HookCall, hookFolder: string, copy: TeamCopy): Promise<JudgedForTeam> {
  const further = await loadTeamRules(copy);
  const judged = await judgeHere(call, hookFolder, { isTeam: true, further });
  const { project, rules, decision, decidedBy, session } = judged;
  const isByTeam = further.some((each) => each === decidedBy);
  const about = {
    tool: call.tool,
    folder: call.folder,
    platform: getLocalPlatform(),
    repository: basename(project),
    decision: shorten(decision),
    input: {},
    ...omitUndefined({ line: isByTeam ? decision.line : undefined }),
  };
  const describeWhole = async (): Promise<TeamCall> => {
    const alone = further.length === 0 ? undefined : await judgeHere(call, hookFolder, { isTeam: true, session });
    return {
      ...about,
      input: call.input as JsonObject,
      isWhole: true,
      ...omitUndefined({
        approvers: rules.approvers && [...rules.approvers],
        ofProject: alone && shorten(alone.decision),
      }),
    };
  };
  return { ...judged, about, describeWhole };
}

function shorten({ instead: _instead, terms, budget, ...decision }: RuleDecision): TeamCall['decision'] {
  if (decision.verdict === 'allow') return { verdict: 'allow', rule: '', because: '' };
  const { reason } = decision;
  const whole = redactReason(decision);
  // The values must not have more than the shortened sentence.
  const grounds = whole.because.length > MAX_TEXT ? { code: whole.grounds.code } : whole.grounds;
  const cut = (text: string): string => truncate(redactSecrets(text), MAX_TEXT);
  const { also = [], ...first } = terms ?? {};
  const restrictions = omitUndefined({ terms: terms && [first, ...also], budget: budget && [...budget] });
  return {
    ...decision,
    ...restrictions,
    because: cut(decision.because),
    grounds,
    ...(reason !== undefined && { reason: cut(reason) }),
  };
}
