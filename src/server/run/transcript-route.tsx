import type { ShownTranscript } from '../../contract/agent/transcript.ts';
import { showTranscript, type TranscriptSource } from '../../display/run/show-transcript.ts';
import { ERASED_TRANSCRIPT, WITHHELD_TRANSCRIPT } from '../../display/run/transcript-text.ts';
import type { RunView } from '../../contract/run/run.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { BackLink, Frame } from '../frame/frame.tsx';
import { sendNotFound } from '../frame/message.tsx';
import type { Page } from '../routes.ts';
import { runPath } from './run-text.ts';
import { TranscriptEntries, transcriptPath } from './transcript.tsx';

// The run's page is loaded again after every change.
const LATEST_ENTRIES = 50;
// A job of 300 reads and 100 steps fits, so that the browser's search finds all of it.
const PAGE = 1_000;

export async function loadLatestTranscript(
  { runId, stages }: RunView,
  person: string,
  source: TranscriptSource,
): Promise<ShownTranscript | undefined> {
  if (stages.every(({ workflow }) => workflow === undefined)) return undefined;
  return showTranscript(runId, person, source, { limit: LATEST_ENTRIES, isLatest: true });
}

export function addTranscriptRoute(app: Page): void {
  app.get('/runs/:id/transcript', async (context) => {
    const options = context.get('options');
    const viewer = context.get('viewer');
    const runId = context.req.param('id');
    const { stage, after = '' } = context.req.query();
    const query = { stage, limit: PAGE, after: /^\d{1,9}$/.test(after) ? Number(after) : 0 };
    const shown = await showTranscript(runId, viewer.person, options, query);
    if (shown === undefined) return sendNotFound(context, "This run doesn't exist. Check the address.");

    const { entries, withheld, isErased, hasMore } = shown;
    const { title = runId } = (await options.store.runs.readNames([runId])).get(runId) ?? {};
    const last = entries.at(-1);
    return context.html(
      <Frame
        title={`Transcript: ${title}`}
        place="Runs"
        viewer={viewer}
        top={<BackLink href={runPath(runId)}>Run</BackLink>}
      >
        <header class="head">
          <h1>Transcript</h1>
          <p class="run-objective">{escapeMisleadingCharacters(title)}</p>
        </header>
        <section class="transcript" aria-label="Entries">
          {withheld.length > 0 && <p>{WITHHELD_TRANSCRIPT}</p>}
          {entries.length + withheld.length === 0 && (
            <p>{isErased ? ERASED_TRANSCRIPT : 'Mandate has recorded no model calls here.'}</p>
          )}
          <TranscriptEntries entries={entries} TurnHeading="h2" />
          {hasMore && last !== undefined && (
            <p class="buttons">
              <a class="button" href={transcriptPath(runId, { stage, after: last.position })}>
                Later entries
              </a>
            </p>
          )}
        </section>
      </Frame>,
    );
  });
}
