import { countRows, selectFitting } from '../../policy/review/diff.ts';
import type { DiffFile, DiffLine } from '../../policy/review/diff.ts';
import { isPlainAscii } from '../../policy/review/file-flags.ts';
import { diffSizeText, flagCounts } from '../../policy/review/phrases.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { BackLink, Frame } from '../frame/frame.tsx';
import type { Viewer } from '../frame/frame.tsx';
import { Icon } from '../frame/icon.tsx';
import type { Html } from '../frame/icon.tsx';
import { CollapsibleText } from './long-text.tsx';
import { requestPath } from './request-summary.ts';

// A longer diff starts as a list of closed files.
const OPEN_ROWS = 400;
// Phones are slow with more lines on one page.
const PAGE_ROWS = 5_000;

interface DiffProps {
  readonly files: readonly DiffFile[];
  /** The address below which each file has its own pages. Without it, all lines are on this page. */
  readonly path?: string;
}

/** Shows the files of a diff with their counts. Each opens to its lines. */
export function Diff({ files, path }: DiffProps): Html {
  const [first] = files;
  if (files.length === 1 && first?.path === '' && path === undefined) {
    return (
      <CollapsibleText text={first.lines.map(({ text }) => text).join('\n')}>
        <Lines lines={first.lines} />
      </CollapsibleText>
    );
  }
  const here = selectFitting(files, path === undefined ? Infinity : PAGE_ROWS);
  const isShort = files.reduce((rows, { lines }) => rows + countRows(lines), 0) <= OPEN_ROWS;
  const flags = flagCounts(files);
  return (
    <div class="changes">
      <p>
        <b>{diffSizeText(files)}</b>
        {flags.length > 0 && <span class="small">Flagged: {flags.join(', ')}</span>}
      </p>
      <ul>
        {files.map((file, index) => (
          <li>
            {file.lines.length === 0 ? (
              <p class="file-row">
                <FileRow file={file} />
              </p>
            ) : here.has(file) ? (
              <details open={isShort}>
                <summary class="file-row">
                  <Icon name="right" tone="arrow" />
                  <FileRow file={file} />
                </summary>
                <Lines lines={file.lines} />
              </details>
            ) : (
              <a class="file-row" href={`${path}/${index}`}>
                <FileRow file={file} />
              </a>
            )}
          </li>
        ))}
      </ul>
    </div>
  );
}

function FileRow({ file: { path, notes, flags, added, removed } }: { file: DiffFile }): Html {
  const nameAt = path.lastIndexOf('/') + 1;
  return (
    <>
      <span class="file-name">
        <span class="file-path">
          {isPlainAscii(path) ? (
            <>
              <span class="file-folder">{path.slice(0, nameAt)}</span>
              <span class="word">{path.slice(nameAt) || 'diff'}</span>
            </>
          ) : (
            escapeMisleadingCharacters(path)
          )}
        </span>{' '}
        {flags.map((flag) => (
          <>
            <span class="badge badge-flag">{flag}</span>{' '}
          </>
        ))}
        {notes.length > 0 && <small>{escapeMisleadingCharacters(notes.join(', '))}</small>}
      </span>
      {added + removed > 0 && (
        <span class="file-counts">
          <span class="added">+{added}</span> <span class="danger">−{removed}</span>
        </span>
      )}
    </>
  );
}

function Lines({ lines }: { lines: readonly DiffLine[] }): Html {
  return (
    <pre class="diff">
      <code>
        {lines.map(({ kind, text, number }) => {
          const Line = kind === 'added' ? 'ins' : kind === 'removed' ? 'del' : 'span';
          return (
            <Line class={kind === 'note' ? 'diff-note' : undefined} data-line={number}>
              {isPlainAscii(text) ? text : escapeMisleadingCharacters(text)}
            </Line>
          );
        })}
      </code>
    </pre>
  );
}

interface FileProps {
  readonly viewer: Viewer;
  readonly requestId: string;
  readonly file: DiffFile;
  /** The index of the first line. */
  readonly from: number;
}

/** Shows a file that is too long for the page of its request, in parts. */
export function DiffFilePage({ viewer, requestId, file, from }: FileProps): Html {
  const rest = file.lines.slice(from);
  let rows = 0;
  const end = rest.findIndex((line, index) => (rows += countRows([line])) > PAGE_ROWS && index > 0);
  const back = <BackLink href={requestPath(requestId)}>Back to the request</BackLink>;
  return (
    <Frame title={file.path || 'Diff'} place="Inbox" viewer={viewer} top={back}>
      <div class="changes">
        <h1 class="file-row">
          <FileRow file={file} />
        </h1>
        <Lines lines={end === -1 ? rest : rest.slice(0, end)} />
      </div>
      {end !== -1 && (
        <p class="hint">
          <a href={`?from=${from + end}`}>Next part ({(rest.length - end).toLocaleString('en')} more lines)</a>
        </p>
      )}
    </Frame>
  );
}
