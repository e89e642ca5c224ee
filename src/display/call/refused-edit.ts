import type { CodedReason } from '../../contract/call/grounds.ts';
import { dropFullStop, ensureEndPunctuation } from '../../values/plain-text.ts';
import { rewordReason } from './reword.ts';

export function explainEditRefusal(refusal: CodedReason): string {
  return `Not approved: ${ensureEndPunctuation(findEditReason(refusal))}`;
}

function findEditReason(refusal: CodedReason): string {
  const { code, ruleReason } = refusal.grounds;
  if (code === 'rejected_earlier') return 'the same thing was rejected earlier';
  if (code !== 'other_approvers') return rewordReason(refusal);
  const why = ruleReason === undefined ? '' : ` (${dropFullStop(ruleReason)})`;
  return `this change needs other approvers or more approvals${why}, so reject the request and tell the agent what to ask for`;
}
