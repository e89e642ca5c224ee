import { describeDifference, describeScope, formatCount } from '../../policy/audit/verification-text.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { Notice } from '../frame/message.tsx';
import type { Audit } from './audit.ts';
import type { VerificationProgress } from './verification.ts';

/** Shows the progress of a verification, or its result. */
export function VerificationNotice({ progress, clock }: { progress: VerificationProgress; clock: Clock }): Html {
  const { checked, total, rows, result } = progress;
  if (result === undefined) {
    const entries = `${checked.toLocaleString('en')} of ${total.toLocaleString('en')} entries checked.`;
    return (
      <Notice>
        <>
          <b>Verifying…</b> {rows === undefined ? entries : `${formatCount(rows, 'row')} of the report compared.`}
        </>
      </Notice>
    );
  }
  const { found, endedAt } = result;
  const entries = formatCount(found.entries, 'entry', 'entries');
  if (found.ok) {
    return (
      <Notice>
        <>
          <b>No changes found.</b> The hashes of {entries} are valid ({clock.formatDateTime(endedAt)}).
          <Scope audit={found} />
          {found.head !== null && <small class="digest">Head hash: {found.head}</small>}
        </>
      </Notice>
    );
  }
  if (found.report !== undefined) {
    return (
      <Notice isBad>
        <>
          <b>The report differs from the ledger.</b> The hashes of {entries} are valid.
          {found.report.differences.map((each) => (
            <Line text={`In ${describeDifference(each)}.`} />
          ))}
          <Scope audit={found} />
        </>
      </Notice>
    );
  }
  const { position, line, reason } = found.broken;
  return (
    <Notice isBad>
      <>
        <b>The ledger was changed.</b> <a href={`/ledger/${position ?? line}`}>Entry {position ?? line}</a> is wrong:{' '}
        {escapeMisleadingCharacters(reason)}. The hashes of the {entries} before it are valid.
      </>
    </Notice>
  );
}

function Scope({ audit }: { audit: Audit }): Html {
  return (
    <>
      {describeScope(audit).map(({ label, text }) => (
        <Line text={`${label}: ${text}`} />
      ))}
    </>
  );
}

function Line({ text }: { text: string }): Html {
  return (
    <>
      <br />
      {escapeMisleadingCharacters(text)}
    </>
  );
}
