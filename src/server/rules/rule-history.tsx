import { structuredPatch } from 'diff';
import { shortenVersion } from '../../policy/rule-source.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import type { RulesChange } from './rule-record.ts';

// Comparing two long files that share nothing takes seconds.
const MAX_EDITS = 500;

export function RulesHistory({ changes, clock }: { changes: readonly RulesChange[]; clock: Clock }): Html {
  if (changes.length === 0) return <></>;
  return (
    <section class="group">
      <h2>History</h2>
      <ul class="rows">
        {changes.map((change) => (
          <li>
            <details class="entry">
              <summary>
                <Icon name="dot" />
                <span class="entry-text">{escapeMisleadingCharacters(describeChange(change))}</span>
                <time class="deadline" datetime={change.entry.time}>
                  {clock.formatDateTime(change.entry.time)}
                </time>
                <Icon name="right" tone="arrow" />
              </summary>
              <div>
                <ChangedLines {...change} />
                <p class="small">
                  <a href={`/ledger/${change.entry.position}`}>Entry {change.entry.position} of the ledger</a>
                </p>
              </div>
            </details>
          </li>
        ))}
      </ul>
      <p class="small hint">
        <a href="/ledger?run=rules">All changes to rules</a>
      </p>
    </section>
  );
}

function describeChange({ entry: { type, body } }: RulesChange): string {
  const { version, by, reason, error, source } = body as Readonly<Record<string, string | null | undefined>>;
  const what =
    type === 'rules.removed'
      ? 'Removed'
      : error
        ? 'The file was saved with a mistake'
        : version
          ? `Version ${shortenVersion(version)} ${source === 'applied' ? 'applied' : 'read from the file'}`
          : 'No rules file';
  return `${what}${by ? ` by ${by}` : ''}${reason ? `: ${reason}` : ''}`;
}

function ChangedLines({ before = '', after = '' }: RulesChange): Html {
  const patch = structuredPatch('', '', before, after, '', '', { context: 2, maxEditLength: MAX_EDITS });
  const lines = patch?.hunks.flatMap((hunk) => hunk.lines) ?? after.split('\n').map((line) => ` ${line}`);
  if (lines.length === 0) return <></>;
  return (
    <pre class="rule-changes">
      {lines.map((line) => {
        const text = escapeMisleadingCharacters(line.replace(/\r$/, ''));
        if (line.startsWith('+')) return <ins>{text}</ins>;
        return line.startsWith('-') ? <del>{text}</del> : !line.startsWith('\\') && <span>{text}</span>;
      })}
    </pre>
  );
}
