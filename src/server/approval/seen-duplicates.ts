import type { ShownWarning } from '../../contract/call/shown-call.ts';
import type { Form } from './form-edits.ts';

// The gate assumes that an approver knew of every possible duplicate that started before their vote. But one can arrive
// or be approved while the page is open, so each form says which ones it warned about.

export function markSeenDuplicates(warnings: readonly ShownWarning[]): string {
  return listMarks(warnings).join(' ');
}

/** A form from an earlier version doesn't say what it showed, and is accepted as before. */
export function hasUnseenDuplicate({ duplicates: seen }: Form, warnings: readonly ShownWarning[]): boolean {
  return typeof seen === 'string' && listMarks(warnings).some((mark) => !seen.split(' ').includes(mark));
}

function listMarks(warnings: readonly ShownWarning[]): string[] {
  return warnings
    .flatMap(({ link }) => (link === undefined ? [] : `${link.isApproved ? 'approved' : 'open'}:${link.path}`))
    .toSorted();
}
