import { countRows, selectFitting, type DiffFile } from '../../policy/review/diff.ts';
import { isPlainAscii } from '../../policy/review/file-flags.ts';
import { diffSizeText, flagCounts } from '../../policy/review/phrases.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { BackLink, Frame, type Viewer } from '../frame/frame.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { splitLines, type LinePiece } from './diff-colours.ts';
import { CollapsibleText } from './long-text.tsx';
import { requestPath } from './request-summary.ts';

// Further files start closed.
const OPEN_ROWS = 1_500;
// Phones are slow with more lines on one page.
const PAGE_ROWS = 5_000;
// A shorter list of files needs no filter.
const FEW_FILES = 8;

interface DiffProps {
  readonly files: readonly DiffFile[];
  /** The address below which each file has its own pages. Without it, all lines are on this page. */
  readonly path?: string;
  /** The name of the file, for a diff that has none. */
  readonly name?: string | undefined;
}

/** Shows a list of the files of a diff, and then their lines. */
export function Diff({ files, path, name = '' }: DiffProps): Html {
  const [first] = files;
  if (files.length === 1 && first?.path === '' && path === undefined) {
    return (
      <CollapsibleText text={first.lines.map(({ text }) => text).join('\n')}>
        <Lines path={name} lines={first.lines} />
      </CollapsibleText>
    );
  }
  const here = selectFitting(files, path === undefined ? Infinity : PAGE_ROWS);
  let rows = 0;
  const open = new Set(files.filter((file) => here.has(file) && (rows += countRows(file.lines)) <= OPEN_ROWS));
  const flags = flagCounts(files);
  const anchor = (index: number): string => `file-${path?.slice(-8) ?? 'inline'}-${index}`;
  return (
    <div class="changes">
      <p>
        <b>{diffSizeText(files)}</b>
        {flags.length > 0 && <span class="small">Flagged: {flags.join(', ')}</span>}
        {files.length > FEW_FILES && (
          <input type="search" aria-label="Filter files" placeholder="Filter files" data-file-filter hidden />
        )}
      </p>
      {files.length > 1 && (
        <ol class="file-list" aria-label="Changed files">
          {files.map((file, index) => (
            <li data-path={file.path}>
              <a href={`#${anchor(index)}`}>
                <FileRow file={{ ...file, notes: [] }} />
              </a>
            </li>
          ))}
        </ol>
      )}
      <ul>
        {files.map((file, index) => (
          <li id={anchor(index)} data-path={file.path}>
            {file.lines.length === 0 ? (
              <p class="file-row">
                <FileRow file={file} />
              </p>
            ) : here.has(file) ? (
              <details open={open.has(file)}>
                <summary class="file-row">
                  <Icon name="right" tone="arrow" />
                  <FileRow file={file} />
                </summary>
                <Lines path={file.path} lines={file.lines} />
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

async function Lines({ path, lines }: Pick<DiffFile, 'path' | 'lines'>): Promise<Awaited<Html>> {
  const pieces = await splitLines(path, lines);
  return (
    <pre class="diff">
      <code>
        {lines.map((line) => {
          const { kind, text, number } = line;
          const Line = kind === 'added' ? 'ins' : kind === 'removed' ? 'del' : 'span';
          return (
            <Line class={kind === 'note' ? 'diff-note' : undefined} data-line={number}>
              {pieces.get(line)?.map(renderPiece) ?? (isPlainAscii(text) ? text : escapeMisleadingCharacters(text))}
            </Line>
          );
        })}
      </code>
    </pre>
  );
}

function renderPiece({ text, colour, isChanged }: LinePiece): Html | string {
  if (isChanged === true) return <mark class={colour}>{text}</mark>;
  return colour === undefined ? text : <span class={colour}>{text}</span>;
}

interface FileProps {
  readonly viewer: Viewer;
  readonly requestId: string;
  readonly file: DiffFile;
  /** The index of the first line. */
  readonly from: number;
  /** Whether the viewer can request changes. */
  readonly takesComments: boolean;
}

/** Shows a file that is too long for the page of its request, in parts. */
export function DiffFilePage({ viewer, requestId, file, from, takesComments }: FileProps): Html {
  const rest = file.lines.slice(from);
  let rows = 0;
  const end = rest.findIndex((line, index) => (rows += countRows([line])) > PAGE_ROWS && index > 0);
  const back = <BackLink href={requestPath(requestId)}>Back to the request</BackLink>;
  return (
    <Frame title={file.path || 'Diff'} place="Inbox" viewer={viewer} top={back}>
      <div class="changes" data-comments={takesComments ? requestId : undefined} data-path={file.path}>
        <h1 class="file-row">
          <FileRow file={file} />
        </h1>
        <Lines path={file.path} lines={end === -1 ? rest : rest.slice(0, end)} />
      </div>
      {end !== -1 && (
        <p class="hint">
          <a href={`?from=${from + end}`}>Next part ({(rest.length - end).toLocaleString('en')} more lines)</a>
        </p>
      )}
    </Frame>
  );
}
