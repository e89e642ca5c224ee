import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { rewordReason } from './reword.ts';

const REFUSED_EDIT = 'edits: the edited action is not allowed: ';

/** Turns the nested message of a refused decision into one sentence. Returns undefined unless it's about an edit. */
export function explainRefusedEdit(message: string): string | undefined {
  const reason = readEditRefusal(message);
  return reason === undefined ? undefined : explainEditRefusal(reason);
}

/** Returns why an edit was refused, from the message of the refused decision. */
export function readEditRefusal(message: string): string | undefined {
  return message.startsWith(REFUSED_EDIT) ? message.slice(REFUSED_EDIT.length) : undefined;
}

export function explainEditRefusal(reason: string): string {
  return `Not approved: ${ensureEndPunctuation(rewordRefusal(reason))}`;
}

function rewordRefusal(reason: string): string {
  if (/edited arguments need other approvers/.test(reason))
    return 'this change needs other approvers or more approvals, so reject the request and tell the agent what to ask for';
  if (reason.startsWith('Rejected ')) return 'the same thing was rejected earlier';
  const [, because] = /^Rule .*? denies the edited arguments: (.*)\.$/s.exec(reason) ?? [];
  return because === undefined ? reason : rewordReason(because);
}
