import type { RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { OwnedCall, SessionOwner, ToolObstacle, ToolSession } from '../../../kinds/tool-servers.ts';
import { explainLostSession } from '../../../policy/agent/session-text.ts';
import { SessionCalls } from './calls.ts';
import { HeldSessions } from './held-sessions.ts';
import type { ServerSession } from './session.ts';

const MAX_IDLE_MS = 3_600_000;

interface OwnSession {
  readonly key: string;
  readonly owner: SessionOwner;
  readonly session: ServerSession;
  /** Resolves once the agent's earlier sessions have closed, because their servers may hold a lock. */
  readonly ready: Promise<unknown>;
  /** The IDs of the calls that have joined it. */
  readonly calls: Set<string>;
  /** How many of them haven't left. An action stays until its answer can no longer arrive. */
  users: number;
  lastCallMs: number;
}

/** Returns whether a plan or a turn may make further calls. */
export type IsNeeded = (agentId: string, owner: string) => Promise<boolean>;

/** The sessions that an executor holds for plans and turns. */
export class OwnSessions extends HeldSessions<OwnSession> {
  join(server: RunServer, { owner, callId, isAction, after }: OwnedCall): ToolSession | ToolObstacle {
    const key = JSON.stringify([owner.agentId, owner.name, server.name]);
    const known = this.held.get(key);
    const alive = known?.session.isLost === false ? known : undefined;
    if (after !== undefined && alive?.calls.has(after) !== true)
      return { cause: 'lost', reason: explainLostSession(server.name) };

    const held = alive ?? this.add(key, server, owner);
    if ('cause' in held) return held;
    held.calls.add(callId);
    held.users += 1;
    // Only a request shows that a remote session has expired, and an action shouldn't be claimed for it.
    if (server.url !== undefined && isAction && held.session.isUsed) held.session.forgetTools();
    return new SessionCalls(held.session, {
      ready: held.ready,
      onCall: () => void (held.lastCallMs = Date.now()),
      onLeave: () => this.leave(held),
    });
  }

  /** Closes the sessions whose plan or turn has ended, and those that are lost or idle. */
  async closeUnneeded(isNeeded: IsNeeded): Promise<void> {
    for (const held of this.held.values()) {
      const { owner, session, calls } = held;
      if (held.users > 0) continue;
      const { size } = calls;
      const isStale = session.isLost || Date.now() - held.lastCallMs >= MAX_IDLE_MS;
      const isKept = !isStale && (await isNeeded(owner.agentId, owner.name));
      // A call may have joined while the record was read.
      if (!isKept && held.users === 0 && calls.size === size) this.close(held);
    }
  }

  private add(key: string, server: RunServer, owner: SessionOwner): OwnSession | ToolObstacle {
    const isSameAgent = (other: OwnSession): boolean => other.owner.agentId === owner.agentId;
    const own = [...this.held.values()].filter(isSameAgent);
    // A claimed step that waits for its server keeps its session during the recheck, because the next step needs it.
    const isReplaced = (other: OwnSession): boolean =>
      other.owner.name !== owner.name && !(other.owner.kind === 'plan' && other.users > 0);
    for (const other of own) if (other.key === key || isReplaced(other)) this.retire(other);

    // If those that hold a session had to wait too, two of them could block each other.
    const holdsOne = own.some((other) => !isReplaced(other));
    if (!holdsOne && this.held.size >= this.limit) {
      const reason = `The executor can't open a session with the MCP server ${server.name}, because it already holds its limit of ${this.limit} (MANDATE_MAX_MCP_SESSIONS).`;
      return { cause: 'busy', reason, isFull: true };
    }
    const ready = Promise.all([...this.closing].flatMap(([other, closed]) => (isSameAgent(other) ? [closed] : [])));
    const session = this.open(server);
    const held = { key, owner, session, ready, calls: new Set<string>(), users: 0, lastCallMs: Date.now() };
    this.held.set(key, held);
    return held;
  }

  private leave(held: OwnSession): void {
    held.users -= 1;
    if (held.users > 0) return;
    const { owner, session, key } = held;
    // A plan whose first step has to wait holds nothing. A turn's next call looks for this session even if it's unused.
    const isUnused = !session.isUsed && owner.kind === 'plan';
    if (owner.kind === 'action' || isUnused || this.held.get(key) !== held) this.close(held);
  }

  /** Closes a session once its calls have left. */
  private retire(held: OwnSession): void {
    if (held.users === 0) this.close(held);
    else this.held.delete(held.key);
  }
}
