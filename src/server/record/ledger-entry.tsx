import { computeLedgerHash, LEDGER_START, type LedgerEntry } from '../../contract/ledger.ts';
import { nameAgent } from '../../policy/display-names.ts';
import { validateContent } from '../../policy/ledger-content.ts';
import { Values } from '../approval/values.tsx';
import { BackLink, Frame, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { escapeNonAscii } from '../frame/escape-text.tsx';
import { entryTitle } from './entry-sentence.tsx';

/** Shows one entry, and whether its hashes match the neighbouring entries. */
export function EntryPage({
  viewer,
  entry,
  before,
  after,
}: {
  viewer: Viewer;
  entry: LedgerEntry;
  before: LedgerEntry | undefined;
  after: LedgerEntry | undefined;
}): Html {
  const { position, sequence, run, agent, type, time, body, hash, previous } = entry;
  return (
    <Frame title={`Entry ${position}`} place="Ledger" viewer={viewer} top={<BackLink href="/ledger">Ledger</BackLink>}>
      <header class="head">
        <h1>{entryTitle(type)}</h1>
        <p>
          {viewer.clock.formatDateTimeWithSeconds(time)}
          {agent !== null && <>, {escapeNonAscii(nameAgent(agent))}</>}. This is entry {position} of the ledger, and
          entry {sequence} of <a href={`/ledger?run=${encodeURIComponent(run)}`}>{escapeNonAscii(run)}</a>.
        </p>
      </header>
      <div class="card">
        <Values value={body} />
      </div>
      <section class="group">
        <h2>Place in the chain</h2>
        <ul class="findings card">
          <HashCheckResult
            holds={computeLedgerHash(entry) === hash && validateContent(entry) === undefined}
            good="The hash of this entry matches its content."
            bad="The content of this entry was changed afterwards. Find the first broken entry with: mandate ledger verify"
            hash={hash}
          />
          <HashCheckResult
            holds={previous === (before?.hash ?? LEDGER_START)}
            good={before === undefined ? 'This entry is the first of the ledger.' : 'The previous entry is unchanged.'}
            bad="The previous entry was changed or replaced. Find the first broken entry with: mandate ledger verify"
            hash={previous}
          />
          {after !== undefined && (
            <HashCheckResult
              holds={after.previous === hash}
              good="The next entry contains the hash of this entry."
              bad="The next entry does not contain the hash of this entry. Find the first broken entry with: mandate ledger verify"
              hash={after.hash}
            />
          )}
        </ul>
      </section>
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

function HashCheckResult({
  holds,
  good,
  bad,
  hash,
}: {
  holds: boolean;
  good: string;
  bad: string;
  hash: string;
}): Html {
  return (
    <li>
      <ResultIcon kind={holds ? 'done' : 'failed'} />
      <span>
        {holds ? good : <b class="danger">{bad}</b>} <small class="digest">{hash}</small>
      </span>
    </li>
  );
}
