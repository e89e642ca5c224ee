import type { CodedReason } from '../../contract/call/grounds.ts';
import { toCodedReason } from '../../judge/grounds.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { permitsAnyEdit, satisfies } from '../../judge/terms.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import type { ToolJudgement } from '../../judge/tool-rules.ts';
import { judgeOwnCall } from './own-call.ts';

export interface EditRefusal {
  /** For programs and the ledger. */
  readonly reason: string;
  readonly cause: CodedReason;
}

/** Returns why the approvers of a call may not edit its arguments in this way, or undefined. */
export function refuseEdit(
  call: ClientToolCall,
  edited: ClientToolCall['input'],
  loaded: LoadedRules,
  approversSuffice = (after: ToolJudgement): boolean =>
    permitsAnyEdit(after) || satisfies(judgeOwnCall(call, loaded).terms, after.terms),
): EditRefusal | undefined {
  const after = judgeOwnCall({ ...call, input: edited }, loaded);
  if (after.verdict === 'deny') return refuseDeniedEdit(after);
  if (approversSuffice(after)) return undefined;
  const rule = after.rule === '' ? '' : ` (rule ${after.rule})`;
  const reason = `The edited arguments need other approvers or more approvals${rule}. Reject the call with a reason, so that the agent makes a new one.`;
  const hasOwnReason = toCodedReason(after).grounds.code === 'other';
  const grounds = { code: 'other_approvers', ...(hasOwnReason && { ruleReason: after.because }) } as const;
  return { reason, cause: { because: reason, grounds } };
}

export function refuseDeniedEdit(judgement: ToolJudgement): EditRefusal | undefined {
  const { verdict, rule, because } = judgement;
  if (verdict !== 'deny') return undefined;
  return { reason: `Rule ${rule} denies the edited arguments: ${because}.`, cause: toCodedReason(judgement) };
}
