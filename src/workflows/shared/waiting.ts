import {
  getExternalWorkflowHandle,
  patched,
  setCurrentDetails,
  upsertMemo,
  upsertSearchAttributes,
  workflowInfo,
} from '@temporalio/workflow';
import type { WaitingRequest } from '../../contract/approval/request-progress.ts';
import type { WaitingMessage } from '../../contract/run/run-progress.ts';
import { runWorkflowId } from '../../contract/ids.ts';
import { waitingSignal } from '../messages.ts';
import { createSearchAttributes } from './search-attributes.ts';

// Histories of the first release lack these commands. The text is the id of a patch and must not change.
const SHOWS_WAITING = 'shows what it waits for';

/** Shows why this workflow waits, in Temporal's web interface and in `temporal workflow describe`. */
export function showWaiting(text: string | undefined): void {
  setCurrentDetails(text ?? '');
  if (text !== readShownText() && patched(SHOWS_WAITING)) upsertMemo({ waitsFor: text ?? null });
}

function readShownText(): string | undefined {
  const shown = workflowInfo().memo?.['waitsFor'];
  return typeof shown === 'string' ? shown : undefined;
}

/** Shows the missing decisions of a request, on the workflows of the request and its run. */
export class ShownRequest {
  private readonly requestId: string;
  /** An earlier execution of this workflow may have shown it already. */
  private text = readShownText();
  private run: string | undefined;
  /** Resolves when the run has received all signals. */
  private told: Promise<unknown> = Promise.resolve();

  constructor(requestId: string) {
    this.requestId = requestId;
  }

  show(waiting: WaitingRequest | undefined): void {
    setCurrentDetails(waiting?.text ?? '');
    this.run = waiting?.run ?? this.run;
    if (waiting?.text === this.text || !patched(SHOWS_WAITING)) return;
    showWaiting(waiting?.text);
    if (waiting?.found !== undefined) addSearchAttributes({ ...waiting, ...waiting.found });
    this.text = waiting?.text;
    if (this.run !== undefined) this.notifyRun(this.run);
  }

  /** Removes the request from its run. A run that started the request notices its end. */
  async remove(): Promise<void> {
    if (this.run === undefined || workflowInfo().parent?.workflowId === runWorkflowId(this.run)) return;
    this.show(undefined);
    await this.told;
  }

  private notifyRun(run: string): void {
    const { requestId, text } = this;
    const handle = getExternalWorkflowHandle(runWorkflowId(run));
    // Fails when the run has ended, or belongs to another program.
    const telling = handle.signal(waitingSignal, { requestId, text }).catch(() => undefined);
    this.told = Promise.all([this.told, telling]);
  }
}

/** Adds search attributes that were unknown at the start, such as members of groups. */
function addSearchAttributes(request: Parameters<typeof createSearchAttributes>[0]): void {
  const known = workflowInfo().typedSearchAttributes;
  const isKnown = (wanted: unknown, there: unknown): boolean =>
    Array.isArray(wanted) ? Array.isArray(there) && wanted.every((each) => there.includes(each)) : wanted === there;
  const missing = createSearchAttributes(request).filter(({ key, value }) => !isKnown(value, known.get(key as never)));
  if (missing.length > 0) upsertSearchAttributes(missing);
}

/** Shows the open requests of a run. */
export class ShownRun {
  private readonly texts = new Map<string, string>();

  /** Restores the requests that an earlier execution of this workflow knew. */
  showAll(waiting: readonly WaitingMessage[]): void {
    for (const each of waiting) this.update(each);
    if (waiting.length === 0) showWaiting(undefined);
  }

  /** Shows or removes a request. Ignores invalid payloads, because any client can send them. */
  update(payload: unknown): void {
    const { requestId, text } = (payload ?? {}) as Partial<Record<keyof WaitingMessage, unknown>>;
    if (typeof requestId !== 'string') return;
    if (typeof text === 'string') this.texts.set(requestId, text.slice(0, MAX_TEXT));
    else if (!this.texts.delete(requestId)) return;
    const lines = [...this.texts.values()];
    const more = lines.length > MOST_LINES ? [`and ${lines.length - MOST_LINES} more`] : [];
    showWaiting(lines.length === 0 ? undefined : [...lines.slice(0, MOST_LINES), ...more].join('\n\n'));
  }
}

// The server limits the size of a memo.
const MAX_TEXT = 1_000;
const MOST_LINES = 10;
