import type {
  ShownTranscript,
  TranscriptCall,
  TranscriptEntry,
  TranscriptResult,
} from '../../contract/agent/transcript.ts';
import { escapeLines } from '../../display/plan/reads-text.ts';
import {
  formatArguments,
  isSameTurn,
  labelEntry,
  listNotes,
  labelNumberedCall,
  nameTurn,
  OUTCOME_LABELS,
  WITHHELD_TRANSCRIPT,
} from '../../display/run/transcript-text.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { PlainText } from '../approval/read-result.tsx';
import { Fold } from '../frame/fold.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { ResultBadge, type ResultKind } from '../frame/result.tsx';
import { runPath } from './run-text.ts';

type ResultEntry = TranscriptEntry & TranscriptResult;

const MAX_PREVIEW = 120;

const KINDS: Readonly<Record<TranscriptResult['outcome'], ResultKind>> = {
  completed: 'done',
  planned: 'idle',
  refused: 'rejected',
  rejected: 'rejected',
  expired: 'expired',
  cancelled: 'idle',
  failed: 'failed',
  unanswered: 'idle',
};

export function transcriptPath(runId: string, query: { stage?: string | undefined; after?: number } = {}): string {
  const search = new URLSearchParams(omitUndefined({ stage: query.stage, after: query.after?.toString() })).toString();
  return `${runPath(runId)}/transcript${search === '' ? '' : `?${search}`}`;
}

interface SectionProps {
  readonly runId: string;
  /** The latest entries. */
  readonly shown: ShownTranscript | undefined;
  /** Whether an agent may add entries at any moment. */
  readonly isGrowing: boolean;
}

export function TranscriptSection({ runId, shown, isGrowing }: SectionProps): Html {
  const { entries = [], withheld = [], hasMore = false } = shown ?? {};
  const growing = isGrowing ? '' : undefined;
  if (entries.length + withheld.length === 0) return <section data-growing={growing} hidden />;
  return (
    <section class="group transcript" id="transcript" data-growing={growing}>
      <h2>Transcript</h2>
      {withheld.length > 0 && <p class="small">{WITHHELD_TRANSCRIPT}</p>}
      {hasMore && (
        <p class="small">
          These are the latest entries. <a href={transcriptPath(runId)}>Show the whole transcript</a>
        </p>
      )}
      <TranscriptEntries entries={entries} TurnHeading="h3" />
    </section>
  );
}

/** Shows each result with its call, if both are among the entries. */
export function TranscriptEntries(props: { entries: readonly TranscriptEntry[]; TurnHeading: 'h2' | 'h3' }): Html {
  const { entries, TurnHeading } = props;
  const toKey = ({ stage, turn }: TranscriptEntry, call: number): string => `${turn}/${call}/${stage}`;
  const results = new Map(entries.flatMap((each) => (each.type === 'result' ? [[toKey(each, each.call), each]] : [])));
  const calls = new Set(
    entries.flatMap((each) => (each.type === 'reply' ? each.calls.map(({ number }) => toKey(each, number)) : [])),
  );
  const listed = entries.filter((each) => each.type !== 'result' || !calls.has(toKey(each, each.call)));
  return (
    <>
      {listed.map((entry, index) => (
        <>
          {!isSameTurn(entry, listed[index - 1]) && <TurnHeading>{nameTurn(entry, entries)}</TurnHeading>}
          <Entry entry={entry} findResult={(number) => results.get(toKey(entry, number))} />
        </>
      ))}
    </>
  );
}

function Entry(props: { entry: TranscriptEntry; findResult: (call: number) => ResultEntry | undefined }): Html {
  const { entry, findResult } = props;
  const id = `entry-${entry.position}`;
  switch (entry.type) {
    case 'prompt':
      return (
        <Fold label={labelEntry(entry)} id={id}>
          <PlainText text={entry.text} />
          <Notes entry={entry} />
        </Fold>
      );
    case 'reply':
    case 'failure':
      return (
        <div class="transcript-reply">
          <p class="small">{labelEntry(entry)}</p>
          {entry.text.trim() !== '' && (
            <p class={`transcript-text${entry.type === 'failure' ? ' is-problem' : ''}`}>
              {escapeLines(entry.text.trim())}
            </p>
          )}
          {entry.type === 'reply' &&
            entry.calls.map((call) => (
              <Call
                id={`${id}-${call.number}`}
                label={labelNumberedCall(call)}
                call={call}
                result={findResult(call.number)}
              />
            ))}
          <Notes entry={entry} />
        </div>
      );
    case 'result':
      return <Call id={id} label={labelEntry(entry)} result={entry} />;
    case 'full':
      return <p class="small">{labelEntry(entry)}</p>;
  }
}

interface CallProps {
  readonly id: string;
  readonly label: string;
  /** Missing if it's on an earlier page. */
  readonly call?: TranscriptCall;
  readonly result: ResultEntry | undefined;
}

/** A reason stays outside the fold, so that nobody has to look for it. */
function Call({ id, label, call, result }: CallProps): Html {
  const input = call === undefined ? '' : formatArguments(call);
  return (
    <>
      <details class="more transcript-call" id={id}>
        <summary>
          <Icon name="right" tone="arrow" />
          <span>
            <b>{label}</b> <code>{truncateWithEllipsis(input, MAX_PREVIEW)}</code>
          </span>
          {result && <ResultBadge kind={KINDS[result.outcome]}>{OUTCOME_LABELS[result.outcome]}</ResultBadge>}
        </summary>
        <div>
          {input.length > MAX_PREVIEW && <PlainText text={`Arguments: ${input}`} />}
          {result?.text !== undefined && <PlainText text={result.text} />}
          {result === undefined ? <p class="small">There is no result here.</p> : <Notes entry={result} />}
        </div>
      </details>
      {result?.reason !== undefined && <p class="transcript-text is-problem">{escapeLines(result.reason)}</p>}
    </>
  );
}

function Notes({ entry }: { entry: TranscriptEntry }): Html {
  return (
    <>
      {listNotes(entry).map((note) => (
        <p class="small">{note}</p>
      ))}
    </>
  );
}
