import { missingAmountsText } from '../../policy/request-row-text.ts';
import type { ListedRequest } from '../../store/approval/request-table.ts';
import type { Html } from '../frame/icon.tsx';
import { inboxPath, type InboxSelection } from './inbox-filters.tsx';

interface NotesProps {
  readonly selection: InboxSelection;
  readonly decided: readonly ListedRequest[];
  /** Whether the whole list fits on this page. */
  readonly isComplete: boolean;
}

/** Says what a total of the listed amounts would miss. */
export function DecidedNotes({ selection, decided, isComplete }: NotesProps): Html {
  const withoutAmount = decided.filter(({ row }) => row.amount === undefined).length;
  const hidesAllowed = selection.allowed === undefined;
  if (!hidesAllowed && withoutAmount === 0) return <></>;
  return (
    <p class="small decided-notes">
      {hidesAllowed && (
        <>
          Automatically allowed calls are not listed.{' '}
          <a href={inboxPath({ ...selection, allowed: 'included' })}>Include them</a>.{' '}
        </>
      )}
      {withoutAmount > 0 && `${isComplete ? '' : 'On this page, '}${missingAmountsText(withoutAmount, decided.length)}`}
    </p>
  );
}
