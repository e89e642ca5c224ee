import type { ShownWarning } from '../../contract/call/shown-call.ts';
import type { Form } from './form-edits.ts';

// A possible duplicate can arrive or be approved while the page is open, so each form says which ones it warned about.
// The approver then reads the new warning right away, instead of getting a second request from the gate.

export function markSeenDuplicates(warnings: readonly ShownWarning[]): string {
  return listMarks(warnings).join(' ');
}

export function hasUnseenDuplicate({ duplicates: seen }: Form, warnings: readonly ShownWarning[]): boolean {
  const marks = typeof seen === 'string' ? seen.split(' ') : [];
  return listMarks(warnings).some((mark) => !marks.includes(mark));
}

function listMarks(warnings: readonly ShownWarning[]): string[] {
  return warnings
    .flatMap(({ link }) => (link === undefined ? [] : `${link.isApproved ? 'approved' : 'open'}:${link.path}`))
    .toSorted();
}
