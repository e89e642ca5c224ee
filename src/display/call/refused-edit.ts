import type { CodedReason, Grounds } from '../../contract/call/grounds.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { rewordReason } from './reword.ts';

const REFUSALS: Readonly<Partial<Record<Grounds['code'], string>>> = {
  other_approvers:
    'this change needs other approvers or more approvals, so reject the request and tell the agent what to ask for',
  rejected_earlier: 'the same thing was rejected earlier',
};

export function explainEditRefusal(refusal: CodedReason): string {
  return `Not approved: ${ensureEndPunctuation(REFUSALS[refusal.grounds.code] ?? rewordReason(refusal))}`;
}
