import { computeLedgerHash, LEDGER_START, type LedgerEntry } from '../../contract/ledger.ts';
import { nameAgent } from '../../policy/display-names.ts';
import { validateContent } from '../../policy/ledger-content.ts';
import { Values } from '../approval/values.tsx';
import { FoldIf } from '../frame/fold.tsx';
import { BackLink, Frame, type Viewer, isOnlyApprover } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { escapeNonAscii, escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { entryTitle, describeEntry, type EntryNames } from './entry-sentence.tsx';

interface EntryProps {
  readonly viewer: Viewer;
  readonly entry: LedgerEntry;
  readonly names: EntryNames;
  readonly before: LedgerEntry | undefined;
  readonly after: LedgerEntry | undefined;
}

/** Shows one entry, and whether its hashes match the neighbouring entries. */
export function EntryPage(props: EntryProps): Html {
  const { viewer, entry, names, before, after } = props;
  const { position, sequence, run, agent, type, time, body } = entry;
  const { sentence, detail } = describeEntry(entry, names);
  const checks = listHashChecks(props);
  return (
    <Frame title={`Entry ${position}`} place="Ledger" viewer={viewer} top={<BackLink href="/ledger">Ledger</BackLink>}>
      <header class="head">
        <h1>{sentence}</h1>
        {detail !== '' && <p>{escapeMisleadingCharacters(detail)}</p>}
        <p>
          {viewer.clock.formatDateTimeWithSeconds(time)}
          {agent !== null && <>, {escapeNonAscii(nameAgent(agent))}</>}.{' '}
          <a href={`/ledger?run=${encodeURIComponent(run)}`}>Show related entries</a>
        </p>
        {checks.some(({ holds }) => !holds) && (
          <p class="danger">
            The ledger was changed at or next to this entry.{' '}
            {isOnlyApprover(viewer) ? `Tell ${viewer.operators}.` : <a href="/ledger">Verify the ledger</a>}
          </p>
        )}
      </header>
      <FoldIf when={isOnlyApprover(viewer)}>
        <div class="card">
          <Values value={body} />
        </div>
        <section class="group">
          <h2>Place in the chain</h2>
          <ul class="findings card">
            {checks.map((check) => (
              <HashCheckResult {...check} />
            ))}
          </ul>
          <p class="hint small">
            {entryTitle(type)}. This is entry {position} of the ledger, and entry {sequence} of{' '}
            <code>{escapeNonAscii(run)}</code>.
          </p>
        </section>
      </FoldIf>
      <p class="hint buttons">
        {before !== undefined && (
          <a class="button" href={`/ledger/${before.position}`} data-key="k">
            Previous entry
          </a>
        )}
        {after !== undefined && (
          <a class="button" href={`/ledger/${after.position}`} data-key="j">
            Next entry
          </a>
        )}
      </p>
    </Frame>
  );
}

interface HashCheck {
  readonly holds: boolean;
  readonly good: string;
  readonly bad: string;
  readonly hash: string;
}

function listHashChecks({ entry, before, after }: EntryProps): HashCheck[] {
  const own = {
    holds: computeLedgerHash(entry) === entry.hash && validateContent(entry) === undefined,
    good: 'The hash of this entry matches its content.',
    bad: 'The content of this entry was changed afterwards.',
    hash: entry.hash,
  };
  const previous = {
    holds: entry.previous === (before?.hash ?? LEDGER_START),
    good:
      before === undefined
        ? 'This is the first entry in the ledger.'
        : 'This entry contains the hash of the previous entry.',
    bad: 'The previous entry was changed or replaced.',
    hash: entry.previous,
  };
  if (after === undefined) return [own, previous];
  const next = {
    holds: after.previous === entry.hash,
    good: 'The next entry contains the hash of this entry.',
    bad: 'The next entry does not contain the hash of this entry.',
    hash: after.hash,
  };
  return [own, previous, next];
}

function HashCheckResult({ holds, good, bad, hash }: HashCheck): Html {
  return (
    <li>
      <ResultIcon kind={holds ? 'done' : 'failed'} />
      <span>
        {holds ? good : <b class="danger">{bad}</b>} <small class="digest">{hash}</small>
      </span>
    </li>
  );
}
