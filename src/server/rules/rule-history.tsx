import { structuredPatch } from 'diff';
import { shortenVersion } from '../../policy/rule-source.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { isOnlyApprover, type Viewer } from '../frame/frame.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import type { RulesChange } from './rule-record.ts';

// Comparing two long files that share nothing takes seconds.
const MAX_EDITS = 500;

export function RulesHistory({ changes, viewer }: { changes: readonly RulesChange[]; viewer: Viewer }): Html {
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
                <span class="entry-text">{escapeMisleadingCharacters(describeChange(change, viewer))}</span>
                <time class="deadline" datetime={change.entry.time}>
                  {viewer.clock.formatDateTime(change.entry.time)}
                </time>
                <Icon name="right" tone="arrow" />
              </summary>
              <div>
                <ChangedLines {...change} />
                <p class="small">
                  <a href={`/ledger/${change.entry.position}`}>Ledger entry {change.entry.position}</a>
                </p>
              </div>
            </details>
          </li>
        ))}
      </ul>
      <p class="small hint">
        <a href="/ledger?run=rules">All rule changes</a>
      </p>
    </section>
  );
}

type ChangeFields = Readonly<Record<string, string | null | undefined>>;

function describeChange({ entry: { type, body } }: RulesChange, viewer: Viewer): string {
  const fields = body as ChangeFields;
  const { by, reason } = fields;
  const what = type === 'rules.removed' ? 'Removed' : describeVersion(fields, viewer);
  return `${what}${by ? ` by ${by}` : ''}${reason ? `: ${reason}` : ''}`;
}

function describeVersion({ version, error, source }: ChangeFields, viewer: Viewer): string {
  if (error) return 'Invalid rules saved';
  if (!version) return 'No rules file';
  if (isOnlyApprover(viewer)) return 'Updated';
  return `Version ${shortenVersion(version)} ${source === 'applied' ? 'applied' : 'loaded from the file'}`;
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
