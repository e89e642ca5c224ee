import { setImmediate as nextTurn } from 'node:timers/promises';
import { digestOf, sha256Hex } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { identifyCall, type CallRequest } from '../../policy/call/call-request.ts';
import type { McpCallRow, StoredMcpCall } from '../../store/call/mcp-calls.ts';
import type { Store } from '../../store/open.ts';
import { takeOverEarlierCalls } from './earlier-calls.ts';
import { matchCall, MISSED_MS, type EqualCall } from './match-call.ts';
import { SentCalls, type SentCall } from './sent-calls.ts';

// An answered call is kept in case its answer was lost in a restart.
const ANSWERED_MS = 15 * 60_000;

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
  /** The keys of calls that wait for their client's input. An equal message is not their retry. */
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
  private readonly dataFolder: string;
  private readonly awaited = new Map<string, Pick<CallMessage, 'attempt' | 'signal'> & { digest: string }>();
  /** The last work on each group of equal calls. */
  private readonly turns = new Map<string, Promise<unknown>>();
  private tidied: { readonly atMs: number; readonly done: Promise<void> } | undefined;

  constructor({ store, dataFolder }: { readonly store: Store; readonly dataFolder: string }) {
    this.store = store;
    this.dataFolder = dataFolder;
    this.sent = new SentCalls(dataFolder);
  }

  /** Returns the call that a message continues, or a new one. Until its release, equal messages do not continue it. */
  async hold(given: CallMessage): Promise<OpenCall> {
    await this.tidy();
    const { mcpCalls } = this.store;
    const named = given.key === undefined ? undefined : await mcpCalls.get(given.key);
    const digest = named?.digest ?? digestOf([given.scope, given.tool, given.input]);
    return this.inTurn(digest, async () => {
      const created = createRow(given, digest);
      const stored = named && (await mcpCalls.get(named.key));
      const mayBeRetried = ({ key, isAwaited }: EqualCall): boolean =>
        !isAwaited || given.rounds?.includes(key) !== true;
      const match = stored
        ? { continues: stored }
        : matchCall(created, (await this.listEqual(given, created)).filter(mayBeRetried), Date.now());
      const found: StoredMcpCall = 'continues' in match ? match.continues : { ...created, ...match };
      const { message, lastSession, changedMs } = created;
      // People may have lifted a rejection.
      const isAnswered = found.isAnswered && found.rejectedIn === undefined;
      const call = { ...found, message, lastSession, changedMs, isAnswered, rejectedIn: undefined };
      await mcpCalls.save(call);
      const sent = this.sent.get(call.key);
      const isLost = await this.isLost(sent);
      this.awaited.set(call.key, { attempt: given.attempt, signal: given.signal, digest });
      return { ...call, sent, isLost };
    });
  }

  release(key: string, attempt: string): void {
    const digest = this.awaited.get(key)?.digest;
    if (digest === undefined) return;
    // An equal message that arrived before the answer must still see that this client waits.
    void this.inTurn(digest, async () => this.awaited.get(key)?.attempt === attempt && this.awaited.delete(key));
  }

  /** Saves the mark only after the answer is sent: a crash in between then repeats an answer, never a call. */
  markAnswered(call: Pick<McpCallRow, 'key' | 'digest'>, rejectedIn?: string): void {
    void this.inTurn(call.digest, async () => {
      await nextTurn();
      await this.store.mcpCalls.markAnswered(call.key, rejectedIn);
      this.sent.remove(call);
      // If that fails, the next equal call receives this answer once more.
    }).catch(() => undefined);
  }

  /** Resolves once the database has the marks of all answers so far. */
  async flush(): Promise<void> {
    await Promise.all(this.turns.values());
  }

  /** Takes over the calls of earlier releases, and from time to time removes those that are over. */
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

  private async listEqual(given: CallMessage, created: McpCallRow): Promise<EqualCall[]> {
    const { mcpCalls } = this.store;
    const notes = this.sent.list(created.digest);
    const calls = new Map((await mcpCalls.listEqual(created)).map((call) => [call.key, call]));
    for (const { key, sentMs } of notes.filter((note) => !calls.has(note.key))) {
      // A restored database lacks the row. Temporal may have brought the action back.
      const row = { ...createRow(given, created.digest, key), message: '', lastSession: '', changedMs: sentMs };
      calls.set(key, (await mcpCalls.get(key)) ?? { ...row, ...(await mcpCalls.getAction(row.identity)) });
    }
    const equal: EqualCall[] = [];
    for (const call of calls.values()) {
      const sent = notes.find(({ key }) => key === call.key);
      const isLost = await this.isLost(sent);
      const isAwaited = this.awaited.get(call.key)?.signal.aborted === false;
      const noted = { isSent: sent !== undefined, hasErred: sent?.hasErred === true, isLost };
      equal.push({ ...call, isAnswered: call.isAnswered && !isLost, isAwaited, ...noted });
    }
    return equal;
  }

  private async isLost(sent: SentCall | undefined): Promise<boolean> {
    if (sent === undefined) return false;
    const { draft } = ((await this.store.requests.get(sent.id))?.state ?? {}) as Partial<CallRequest>;
    return draft?.begunAtMs === undefined || (draft.status === 'executing' && draft.call.holder !== sent.holder);
  }

  /** Runs the work on equal calls one after the other, so that each sees what the one before has written. */
  private inTurn<Result>(digest: string, work: () => Promise<Result>): Promise<Result> {
    const result = (this.turns.get(digest) ?? Promise.resolve()).then(work);
    const end = (): unknown => this.turns.get(digest) === turn && this.turns.delete(digest);
    const turn = result.then(end, end);
    this.turns.set(digest, turn);
    return result;
  }

  private async removeOver(nowMs: number): Promise<void> {
    const { store } = this;
    await takeOverEarlierCalls(this.dataFolder, store);
    const before = (ms: number): string => new Date(nowMs - ms).toISOString();
    await store.mcpCalls.removeOver(before(ANSWERED_MS), before(MISSED_MS));
    for (const sent of this.sent.list()) {
      if (nowMs - sent.sentMs < MISSED_MS || (await store.mcpCalls.get(sent.key)) !== undefined) continue;
      const status = (await store.requests.get(sent.id))?.state.draft?.status;
      if (status === 'completed' || status === 'completed_with_error') this.sent.remove(sent);
    }
  }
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
