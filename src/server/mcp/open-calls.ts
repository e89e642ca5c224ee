import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { getMcpPath, readJson, saveJson } from '../../config/mcp/files.ts';
import { digestOf, sha256Hex } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';

/** A governed call, from its first message until its client has the final answer. */
export interface OpenCall {
  /** Identifies its action. */
  readonly key: string;
  /** Calls of the same agent, project and server can continue each other. */
  readonly scope: string;
  readonly digest: string;
  readonly session: string;
  readonly tool: string;
  readonly input: JsonObject;
  /** The input as JSON, if it may have large integers. */
  readonly exactInput?: string | undefined;
  /** The digest of the tool's definition when the call was first made. */
  readonly definition: string;
  /** The attempt that asked for it last. */
  message: string;
  requestId?: string;
  /** Set from before the call is sent until its outcome is reported. */
  attempt?: string | undefined;
  /** The actions that were permitted. */
  sent?: readonly string[];
  /** Set from an unknown outcome until a client has received its settlement. */
  isUnknown?: boolean;
  isAnswered?: boolean;
  /** The session that has received a rejection. Its equal calls receive it too, so that people are not asked again. */
  rejectedIn?: string | undefined;
  changedMs: number;
}

// An answered call is kept in case its answer was lost in a restart.
const KEPT_MS = { answered: 15 * 60_000, open: 7 * 86_400_000 };

/**
 * Tells a repeated call from a new one, which MCP cannot: a call continues an equal one whose client has not received
 * the final answer. The calls are files, so that a restored database does not forget them.
 */
export class OpenCalls {
  private readonly folder: string;
  private readonly calls = new Map<string, OpenCall>();
  /** The calls whose clients wait now. */
  private readonly awaited = new Map<OpenCall, { readonly message: string; readonly signal: AbortSignal }>();

  constructor(dataFolder: string) {
    this.folder = getMcpPath(dataFolder, 'calls');
    for (const name of existsSync(this.folder) ? readdirSync(this.folder) : []) {
      const call = name.endsWith('.json') ? (readJson(join(this.folder, name)) as OpenCall | undefined) : undefined;
      if (call === undefined) continue;
      // Mandate has died during this call.
      if (call.attempt !== undefined && call.isAnswered !== true) call.isUnknown = true;
      // Earlier releases permitted one action for a call.
      if ('isSent' in call && call.requestId !== undefined) call.sent ??= [call.requestId];
      this.calls.set(call.key, call);
    }
  }

  /** Returns the call that a message continues, or a new one. */
  find(
    given: Pick<OpenCall, 'scope' | 'session' | 'tool' | 'input' | 'exactInput' | 'definition' | 'message'>,
  ): OpenCall {
    this.removeExpired();
    const digest = digestOf([given.scope, given.tool, given.input]);
    const equal = [...this.calls.values()].filter((call) => call.digest === digest);
    return (
      equal.find(({ message, rejectedIn }) => message === given.message || rejectedIn === given.session) ??
      equal.find(({ isUnknown }) => isUnknown === true) ??
      equal.find((call) => call.isAnswered !== true && this.awaited.get(call)?.signal.aborted !== false) ?? {
        ...given,
        key: sha256Hex(`${digest} ${given.message}`).slice(0, 32),
        digest,
        changedMs: 0,
      }
    );
  }

  get(key: string): OpenCall | undefined {
    return this.calls.get(key);
  }

  list(scope: string): OpenCall[] {
    return [...this.calls.values()].filter((call) => call.scope === scope && call.requestId !== undefined);
  }

  /** Assigns a call to a message. Until its release, equal calls are new ones. */
  hold(call: OpenCall, message: string, signal: AbortSignal): void {
    // People may have lifted the rejection.
    if (call.rejectedIn !== undefined) Object.assign(call, { isAnswered: false, rejectedIn: undefined });
    this.update(call, { message });
    this.awaited.set(call, { message, signal });
  }

  release(call: OpenCall, message: string): void {
    if (this.awaited.get(call)?.message === message) this.awaited.delete(call);
  }

  update(
    call: OpenCall,
    changes: Partial<Pick<OpenCall, 'message' | 'requestId' | 'attempt' | 'sent' | 'isUnknown'>>,
  ): void {
    this.calls.set(call.key, Object.assign(call, changes, { changedMs: Date.now() }));
    saveJson(this.getFile(call), call);
  }

  /** Saves the mark only after the answer is sent: a crash in between then repeats an answer, never a call. */
  markAnswered(call: OpenCall, rejectedIn: string | undefined): void {
    Object.assign(call, { isAnswered: true, isUnknown: false, rejectedIn });
    setImmediate(() => {
      try {
        this.update(call, {});
      } catch {
        // After a restart, an equal call receives this answer once more.
      }
    });
  }

  private removeExpired(): void {
    for (const call of this.calls.values()) {
      if (call.isUnknown === true) continue;
      const isOver = call.isAnswered === true && call.rejectedIn === undefined;
      if (Date.now() - call.changedMs < (isOver ? KEPT_MS.answered : KEPT_MS.open)) continue;
      this.calls.delete(call.key);
      rmSync(this.getFile(call), { force: true });
    }
  }

  private getFile({ key }: OpenCall): string {
    return join(this.folder, `${key}.json`);
  }
}
