import { setTimeout as sleep } from 'node:timers/promises';
import type { ErrorCause } from '../../contract/dispatch/error-cause.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { RunEvent, RunEvents } from '../../contract/run/event.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { asText } from '../../values/own-value.ts';
import { readActionTitles } from './action-titles.ts';

const WAIT_MS = 20_000;
// Each poll reads one row of an index. Events tend to follow each other, and people do not notice a delay of 250 ms.
const LOOK_MS = { first: 20, longest: 250 } as const;
const PAGE = 100;
// Each waiting reader occupies a slot of the worker, and most slots must stay free for decisions.
const MOST_WAITING = 30;

export interface EventsDeps {
  readonly store: Pick<Store, 'ledger' | 'requests' | 'runs'>;
  readonly isEnding: () => boolean;
}

/** Creates a function that returns events after a position, and waits up to 20 seconds for the next one. */
export function createRunEventPoller({ store, isEnding: isWorkerStopping }: EventsDeps) {
  let waiting = 0;
  return async ({ runId, after }: { readonly runId: string; readonly after: number }): Promise<RunEvents> => {
    const readEventsAfterPosition = async (): Promise<RunEvent[]> =>
      toRunEvents(await store.ledger.listEntries({ run: runId, afterPosition: after, limit: PAGE }), store);
    let events = await readEventsAfterPosition();
    if (events.length > 0) return { events, isOver: false };
    if ((await store.runs.getState(runId))?.endedAt !== undefined) {
      events = await readEventsAfterPosition();
      return { events, isOver: events.length === 0 };
    }
    if (waiting >= MOST_WAITING) return { events, isOver: false };
    waiting += 1;
    try {
      let pause: number = LOOK_MS.first;
      for (const until = Date.now() + WAIT_MS; events.length === 0 && Date.now() < until && !isWorkerStopping();) {
        await sleep(pause);
        pause = Math.min(2 * pause, LOOK_MS.longest);
        events = await readEventsAfterPosition();
      }
      return { events, isOver: false };
    } finally {
      waiting -= 1;
    }
  };
}

async function toRunEvents(entries: readonly LedgerEntry[], store: EventsDeps['store']): Promise<RunEvent[]> {
  const titles = await readActionTitles([...new Set(entries.flatMap((entry) => findActionId(entry) ?? []))], store);
  const causes = await readUnknownCauses(entries, store);
  return entries.map((entry) => {
    const { type, position, time, agent, body } = entry;
    const actionTitle = titles.get(findActionId(entry) ?? '');
    const actionCause = type === 'effect.unknown' ? causes.get(findActionId(entry) ?? '') : undefined;
    return { type, position, time, agent, body, ...omitUndefined({ actionTitle, actionCause }) } as unknown as RunEvent;
  });
}

async function readUnknownCauses(
  entries: readonly LedgerEntry[],
  { requests }: EventsDeps['store'],
): Promise<ReadonlyMap<string, ErrorCause | undefined>> {
  const ids = entries.filter(({ type }) => type === 'effect.unknown').flatMap((entry) => findActionId(entry) ?? []);
  const states = await requests.listStates({ ids, limit: ids.length });
  const unknown = states.filter(({ draft }) => draft?.status === 'needs_reconciliation');
  return new Map(unknown.map(({ requestId, draft }) => [requestId, draft?.errorCause]));
}

function findActionId({ type, body }: LedgerEntry): string | undefined {
  return type.startsWith('draft.') || type.startsWith('effect.') ? asText(body['draftId']) : undefined;
}
