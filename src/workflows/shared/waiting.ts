import {
  getExternalWorkflowHandle,
  setCurrentDetails,
  upsertMemo,
  upsertSearchAttributes,
  workflowInfo,
} from '@temporalio/workflow';
import {
  MAX_SHOWN_REFUSALS,
  type OpenDetails,
  type OpenRequest,
  type RequestProgress,
  type WaitingRequest,
} from '../../contract/approval/request-progress.ts';
import type { WaitingMessage } from '../../contract/run/run-progress.ts';
import { runWorkflowId } from '../../contract/ids.ts';
import { escapeTemporalMarkup } from '../../contract/temporal-metadata.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { waitingSignal } from './internal-messages.ts';
import { createSearchAttributes } from './search-attributes.ts';
import { hasPatch } from './patches.ts';

/** Shows why this workflow waits in its memo, which `temporal workflow describe` prints. */
function showInMemo(text: string | undefined): void {
  if (text !== readShownText() && hasPatch('showsWaiting')) upsertMemo({ waitsFor: text ?? null });
}

/** Returns the entry of the query `openRequests`, if the request waits for a decision. */
export function listIfOpen({ requestId, text, open }: WaitingMessage): OpenRequest[] {
  return text === undefined || open === null ? [] : [{ ...open, requestId, text }];
}

/** The current details in Temporal's web interface. They add nothing to the history, so a flood cannot fill it. */
class CurrentDetails {
  warning: string | undefined;
  private waitsFor: string | undefined;
  private refusals: readonly string[] = [];

  show(waitsFor: string | undefined): void {
    this.waitsFor = waitsFor;
    const refused = this.refusals.map((line) => `- ${line}`).join('\n');
    const parts = [this.warning, waitsFor && escapeTemporalMarkup(waitsFor), refused && `Refused:\n\n${refused}`];
    setCurrentDetails(parts.filter(Boolean).join('\n\n'));
  }

  addRefusals(added: readonly string[] = []): void {
    if (added.length === 0) return;
    const earlier = this.refusals.filter((line) => !added.includes(line));
    this.refusals = [...earlier, ...added].slice(-MAX_SHOWN_REFUSALS);
    this.show(this.waitsFor);
  }
}

function readShownText(): string | undefined {
  const shown = workflowInfo().memo?.['waitsFor'];
  return typeof shown === 'string' ? shown : undefined;
}

/** Shows the missing decisions of a request, on the workflows of the request and its run. */
export class ShownRequest {
  /** Histories of earlier versions lack it. Their runs have the usual id. */
  runWorkflowId: string | undefined;
  private readonly requestId: string;
  private readonly details = new CurrentDetails();
  /** An earlier execution of this workflow may have shown it already. */
  private text = readShownText();
  private run: string | undefined;
  /** Resolves when the run has received all signals. */
  private told: Promise<unknown> = Promise.resolve();
  private repeatedRemoval: Promise<unknown> | undefined;

  constructor(requestId: string) {
    this.requestId = requestId;
  }

  show(waiting: WaitingRequest | undefined, version: number): void {
    this.details.show(waiting?.text);
    this.run = waiting?.run ?? this.run;
    if (waiting?.text === this.text || !hasPatch('showsWaiting')) return;
    showInMemo(waiting?.text);
    if (waiting?.found !== undefined) addSearchAttributes({ ...waiting, ...waiting.found });
    this.text = waiting?.text;
    if (this.run !== undefined) this.notifyRun(this.workflowIdOf(this.run), waiting, version);
  }

  /** An activity soon gives up on a busy run, whereas Temporal retries a workflow's signal until it arrives. */
  repeatFailedRemoval({ removeFrom, version }: RequestProgress): void {
    if (removeFrom === undefined || !hasPatch('repeatsFailedRemoval')) return;
    this.notifyRun(removeFrom, undefined, version);
    this.repeatedRemoval = this.told;
  }

  addRefusals(refusals: readonly string[] | undefined): void {
    this.details.addRefusals(refusals);
  }

  /** Removes the request from its run. A run that started the request notices its end. */
  async remove(version: number): Promise<void> {
    if (this.repeatedRemoval !== undefined) await this.repeatedRemoval;
    if (this.run === undefined || workflowInfo().parent?.workflowId === this.workflowIdOf(this.run)) return;
    this.show(undefined, version);
    await this.told;
  }

  private workflowIdOf(run: string): string {
    return this.runWorkflowId ?? runWorkflowId(run);
  }

  private notifyRun(workflowId: string, waiting: WaitingRequest | undefined, version: number): void {
    const message = { requestId: this.requestId, text: waiting?.text, open: waiting?.open, version };
    const handle = getExternalWorkflowHandle(workflowId);
    // Fails when the run has ended, or belongs to another program.
    const telling = handle.signal(waitingSignal, message).catch(() => undefined);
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

/** Shows the open requests of a run, and the decisions that did not count. */
export class ShownRun {
  private readonly waiting = new Map<string, WaitingMessage>();
  /** The latest version that each request has reported, including closed requests. */
  private readonly versions = new Map<string, number>();
  private readonly details = new CurrentDetails();

  warn(warning: string): void {
    this.details.warning = warning;
    upsertMemo({ warning });
    this.details.show(undefined);
  }

  /** Restores the requests that an earlier execution of this workflow knew. */
  showAll(waiting: readonly WaitingMessage[]): void {
    // The database may have been read before a signal that has arrived in the meantime.
    for (const each of waiting) this.update({ ...each, version: 0 });
    if (waiting.length === 0) this.show();
  }

  /** Shows or removes a request. Ignores invalid payloads, because any client can send them. */
  update(payload: unknown): void {
    const { requestId, text, open, refusals, version } = (payload ?? {}) as Partial<
      Record<keyof WaitingMessage, unknown>
    >;
    if (typeof requestId !== 'string') return;
    if (Array.isArray(refusals)) this.addRefusals(refusals.flatMap((line) => readText(line) ?? []));
    if (typeof version === 'number') {
      const latest = Math.max(version, this.versions.get(requestId) ?? 0);
      this.versions.set(requestId, latest);
      // A signal that timed out can still arrive, after the one that closed its request.
      if (version < latest && typeof text === 'string' && hasPatch('ignoresOutdatedRequests')) return;
    }
    if (typeof text === 'string')
      this.waiting.set(requestId, { requestId, text: text.slice(0, MAX_TEXT), open: readOpenDetails(open) });
    else if (!this.waiting.delete(requestId)) return;
    this.show();
  }

  addRefusals(refusals: readonly string[] | undefined): void {
    this.details.addRefusals(refusals);
  }

  listOpen(): OpenRequest[] {
    return [...this.waiting.values()].flatMap(listIfOpen);
  }

  private show(): void {
    const lines = [...this.waiting.values()].map(({ text }) => text);
    const more = lines.length > MOST_LINES ? [`and ${lines.length - MOST_LINES} more`] : [];
    const text = lines.length === 0 ? undefined : [...lines.slice(0, MOST_LINES), ...more].join('\n\n');
    this.details.show(text);
    showInMemo(text);
  }
}

function readOpenDetails(given: unknown): OpenDetails {
  if (given === null) return null;
  const { workflowId, digest, title, stage } = (given ?? {}) as Record<string, unknown>;
  return omitUndefined({
    workflowId: readText(workflowId),
    digest: readText(digest),
    title: readText(title),
    stage: readText(stage),
  });
}

function readText(value: unknown): string | undefined {
  return typeof value === 'string' ? value.slice(0, MAX_TEXT) : undefined;
}

// The server limits the size of a memo.
const MAX_TEXT = 1_000;
const MOST_LINES = 10;
