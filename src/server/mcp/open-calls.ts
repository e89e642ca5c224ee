import { setImmediate as nextTurn } from 'node:timers/promises';
import { digestOf, sha256Hex } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { Warning } from '../../contract/warning.ts';
import { identifyCall, type CallRequest } from '../../policy/call/call-request.ts';
import { hasCallEnded, hasStarted } from '../../policy/call/call-status.ts';
import { digestGist } from '../../policy/call/remarks.ts';
import { isEndedAfterExecution, isLeftUnknown } from '../../policy/dispatch/draft-state.ts';
import type { McpCallRow, StoredMcpCall } from '../../store/call/mcp-calls.ts';
import type { Store } from '../../store/open.ts';
import {
  findRetryGroup,
  hasFailedUnseen,
  matchCall,
  MISSED_MS,
  type DuplicateCall,
  type UnfinishedCall,
} from './match-call.ts';
import { SentCalls, type SentCall } from './sent-calls.ts';

/** An answered call is kept for this long, in case its answer was lost in a restart or on its way. */
export const ANSWERED_MS = 15 * 60_000;

const LOST_REWORDING: Warning = {
  code: 'similar_action',
  text: 'A call that differs only in its wording was sent earlier, but Mandate has lost its record. If you approve, both may be carried out.',
};

/** A message of a client that calls a tool. */
export interface CallMessage extends Pick<McpCallRow, 'scope' | 'session' | 'definition' | 'exactInput'> {
  readonly agent: string;
  readonly tool: string;
  readonly input: JsonObject;
  readonly attempt: string;
  /** Fires when the client no longer waits. */
  readonly signal: AbortSignal;
  /** The call that the client has named. */
  readonly key?: string | undefined;
  /** The keys of calls that wait for their client's input. A duplicate call is not their retry. */
  readonly rounds?: readonly string[] | undefined;
}

/** A call that a message has begun or continued, as it stood then. */
export interface OpenCall extends StoredMcpCall {
  readonly sent: SentCall | undefined;
  /** Whether it was sent, although the database does not know that. */
  readonly isLost: boolean;
}

/** Finds the call of each message. The database says how a call stands; this process knows whose clients wait. */
export class OpenCalls {
  readonly sent: SentCalls;
  private readonly store: Store;
  private readonly awaited = new Map<string, Pick<CallMessage, 'attempt' | 'signal'> & { turn: string }>();
  /** The last work on each group of calls that differ only in remarks. */
  private readonly turns = new Map<string, Promise<unknown>>();
  private tidied: { readonly atMs: number; readonly done: Promise<void> } | undefined;

  constructor({ store, dataFolder }: { readonly store: Store; readonly dataFolder: string }) {
    this.store = store;
    this.sent = new SentCalls(dataFolder);
  }

  /**
   * Returns the call that a message continues, or a new one. Until its release, duplicate calls do not continue it.
   */
  async hold(given: CallMessage): Promise<OpenCall> {
    await this.tidy();
    const { mcpCalls } = this.store;
    const named = given.key === undefined ? undefined : await mcpCalls.get(given.key);
    const digest = named?.digest ?? digestOf([given.scope, given.tool, given.input]);
    const created = createRow(given, digest);
    const turn = getTurn(named ?? created);
    return this.inTurn(turn, async () => {
      const found = (named && (await mcpCalls.get(named.key))) ?? (await this.findCall(given, created));
      const { message, lastSession, changedMs } = created;
      // People may have lifted a rejection.
      const isAnswered = found.isAnswered && found.rejectedIn === undefined;
      const gist = (named ?? created).gist;
      const call = { ...found, gist, message, lastSession, changedMs, isAnswered, rejectedIn: undefined };
      await mcpCalls.save(call);
      const sent = this.sent.get(call.key, call.gist);
      const isLost = await this.isLost(sent);
      this.awaited.set(call.key, { attempt: given.attempt, signal: given.signal, turn });
      return { ...call, sent, isLost };
    });
  }

  /** Returns the group of a call that was open alongside this one, if an approver's edit has made the two alike. */
  async findEditedGroup(call: StoredMcpCall, tool: string, input: JsonObject): Promise<string | undefined> {
    const edited = { ...call, gist: digestGist(call.scope, tool, input, true) };
    if (edited.gist === call.gist) return undefined;
    const answered = await this.store.mcpCalls.listAnsweredSince(edited, call.action?.createdAtMs ?? call.changedMs);
    const finished = answered
      .filter(({ action }) => action !== undefined && hasStarted(action))
      .map((other) => ({ ...other, isAwaited: false }));
    // The last match wins, and a call that has run matters more than one that waits.
    const others = [...(await this.listUnfinished(edited)), ...finished];
    return findRetryGroup(edited, others, Date.now()) ?? call.action?.draft.call.retryGroup;
  }

  release(key: string, attempt: string): void {
    const turn = this.awaited.get(key)?.turn;
    if (turn === undefined) return;
    // A duplicate call that arrived before the answer must still see that this client waits.
    void this.inTurn(turn, async () => this.awaited.get(key)?.attempt === attempt && this.awaited.delete(key));
  }

  /** Saves the mark only after the answer is sent: a crash in between then repeats an answer, never a call. */
  markAnswered(call: Pick<McpCallRow, 'key' | 'digest' | 'gist'>, rejectedIn?: string): void {
    void this.inTurn(getTurn(call), async () => {
      await nextTurn();
      await this.store.mcpCalls.markAnswered(call.key, rejectedIn);
      this.sent.remove(call);
      // If that fails, the next duplicate call receives this answer once more.
    }).catch(() => undefined);
  }

  /** Resolves once the database has the marks of all answers so far. */
  async flush(): Promise<void> {
    await Promise.all(this.turns.values());
  }

  /** From time to time, removes the calls that are over. */
  tidy(): Promise<void> {
    const atMs = Date.now();
    if (this.tidied !== undefined && Math.abs(atMs - this.tidied.atMs) < ANSWERED_MS) return this.tidied.done;
    const done = this.removeOver(atMs).catch((error: unknown) => {
      this.tidied = undefined;
      throw error;
    });
    this.tidied = { atMs, done };
    return done;
  }

  /** Returns the duplicate call that a message continues, or else `created`. */
  private async findCall(given: CallMessage, created: McpCallRow): Promise<StoredMcpCall> {
    const mayBeRetried = ({ key }: McpCallRow): boolean => !this.isAwaited(key) || given.rounds?.includes(key) !== true;
    const notes = this.sent.list(created.gist);
    const duplicateNotes = notes.filter(({ digest }) => digest === created.digest);
    const duplicates = await this.listDuplicates(given, created, duplicateNotes);
    const match = matchCall(created, duplicates.filter(mayBeRetried), Date.now());
    const call: StoredMcpCall = 'continues' in match ? match.continues : { ...created, ...match };
    const { key, action } = call;
    if (action !== undefined && (hasStarted(action) || !hasCallEnded(action))) return call;

    // The call is new, or starts anew after ending without an effect. Either way, a rewording may have run first.
    const unfinished = (await this.listUnfinished({ ...created, key })).filter(mayBeRetried);
    await this.closeFailed(unfinished.filter(({ gist }) => gist === created.gist));
    const retryGroup = findRetryGroup(created, unfinished, Date.now()) ?? call.retryGroup;
    const reworded = notes.filter(({ gist, digest }) => gist === created.gist && digest !== created.digest);
    return { ...call, retryGroup, concern: call.concern ?? (await this.warnOfLost(reworded)) };
  }

  /** Checking on a failed call would start it again, although a rewording has taken its place. */
  private async closeFailed(calls: readonly UnfinishedCall[]): Promise<void> {
    for (const call of calls.filter(hasFailedUnseen))
      if (!(await this.isLost(this.sent.get(call.key, call.gist)))) this.markAnswered(call);
  }

  private async listUnfinished(own: McpCallRow): Promise<UnfinishedCall[]> {
    const calls = await this.store.mcpCalls.listUnfinished(own);
    return calls.filter(({ key }) => key !== own.key).map((call) => ({ ...call, isAwaited: this.isAwaited(call.key) }));
  }

  /** The gate can't compare a call with one that a restored database has forgotten. */
  private async warnOfLost(notes: readonly SentCall[]): Promise<Warning | undefined> {
    for (const sent of notes.filter(({ sentMs }) => Date.now() - sentMs < MISSED_MS))
      if ((await this.isLost(sent)) || (await this.store.mcpCalls.get(sent.key)) === undefined) return LOST_REWORDING;
    return undefined;
  }

  private isAwaited(key: string): boolean {
    return this.awaited.get(key)?.signal.aborted === false;
  }

  private async listDuplicates(
    given: CallMessage,
    created: McpCallRow,
    notes: readonly SentCall[],
  ): Promise<DuplicateCall[]> {
    const { mcpCalls } = this.store;
    const calls = new Map((await mcpCalls.listDuplicates(created)).map((call) => [call.key, call]));
    for (const { key, sentMs } of notes.filter((note) => !calls.has(note.key))) {
      // A restored database lacks the row. Temporal may have brought the action back.
      const row = { ...createRow(given, created.digest, key), message: '', lastSession: '', changedMs: sentMs };
      calls.set(key, (await mcpCalls.get(key)) ?? { ...row, ...(await mcpCalls.getAction(row.identity)) });
    }
    const duplicates: DuplicateCall[] = [];
    for (const call of calls.values()) {
      const sent = notes.find(({ key }) => key === call.key);
      const isLost = await this.isLost(sent);
      const isAwaited = this.isAwaited(call.key);
      const noted = { isSent: sent !== undefined, hasErred: sent?.hasErred === true, isLost };
      duplicates.push({ ...call, isAnswered: call.isAnswered && !isLost, isAwaited, ...noted });
    }
    return duplicates;
  }

  private async isLost(sent: SentCall | undefined): Promise<boolean> {
    if (sent === undefined) return false;
    const { draft } = ((await this.store.requests.get(sent.id))?.state ?? {}) as Partial<CallRequest>;
    return draft?.begunAtMs === undefined || (draft.status === 'executing' && draft.call.holder !== sent.holder);
  }

  /** Runs the work on similar calls one after the other, so that each sees what the one before has written. */
  private inTurn<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
    const result = (this.turns.get(name) ?? Promise.resolve()).then(work);
    const end = (): unknown => this.turns.get(name) === turn && this.turns.delete(name);
    const turn = result.then(end, end);
    this.turns.set(name, turn);
    return result;
  }

  private async removeOver(nowMs: number): Promise<void> {
    const { store } = this;
    const before = (ms: number): string => new Date(nowMs - ms).toISOString();
    await store.mcpCalls.removeOver(before(ANSWERED_MS), before(MISSED_MS));
    this.sent.removeShelved(nowMs - MISSED_MS);
    for (const sent of this.sent.list()) {
      if (nowMs - sent.sentMs < MISSED_MS || (await store.mcpCalls.get(sent.key)) !== undefined) continue;
      const draft = (await store.requests.get(sent.id))?.state.draft;
      if (draft !== undefined && (isEndedAfterExecution(draft.status) || isLeftUnknown(draft))) this.sent.remove(sent);
    }
  }
}

function getTurn({ gist, digest }: Pick<McpCallRow, 'gist' | 'digest'>): string {
  return gist ?? digest;
}

function createRow(
  given: CallMessage,
  digest: string,
  key = sha256Hex(`${digest} ${given.attempt}`).slice(0, 32),
): McpCallRow {
  const { agent, scope, session, tool, input, definition, exactInput, attempt } = given;
  return {
    key,
    scope,
    digest,
    gist: digestGist(scope, tool, input, true),
    identity: identifyCall(agent, { session, tool, input, key }),
    message: digestOf(attempt),
    isAnswered: false,
    changedMs: Date.now(),
    session,
    lastSession: session,
    definition,
    exactInput,
  };
}
