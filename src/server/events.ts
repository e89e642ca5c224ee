import type { Page, ServerOptions } from './routes.ts';
import { SAY_EVERY_MS, STREAM_MS, streamEvents } from './streams.ts';

// Open pages show a change within a second or two.
const LOOK_EVERY_MS = 1_000;

/** Adds the event stream that notifies open pages of changes. The pages then load again. */
export function addLedgerChangeStreamRoute(app: Page, { store }: Pick<ServerOptions, 'store'>): void {
  let lookedAtMs = -Infinity;
  let position: Promise<number | undefined> = Promise.resolve(undefined);
  /** Reads the position of the ledger once for all open pages. Errors are ignored until the next read. */
  const readSharedPosition = (): Promise<number | undefined> => {
    if (Date.now() < lookedAtMs + LOOK_EVERY_MS / 2) return position;
    lookedAtMs = Date.now();
    const before = position;
    return (position = store.ledger.getLastEntry().then(
      (head) => head?.position,
      () => before,
    ));
  };

  app.get('/events', (context) =>
    streamEvents(context, async (stream) => {
      // The first look always counts as a change: the page was rendered before it connected.
      let last: number | undefined = -1;
      let saidAtMs = Date.now();
      // The page reconnects afterwards, which checks its session again.
      for (const endAtMs = saidAtMs + STREAM_MS; !stream.aborted && Date.now() < endAtMs;) {
        await stream.sleep(LOOK_EVERY_MS);
        const now = await readSharedPosition();
        if (now === last && Date.now() < saidAtMs + SAY_EVERY_MS) continue;
        await stream.writeSSE({ event: now === last ? 'quiet' : 'changed', data: '' });
        last = now;
        saidAtMs = Date.now();
      }
    }),
  );
}
