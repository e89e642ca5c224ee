import type { RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { FetchedFact } from '../../../kinds/tool-servers.ts';
import { HeldSessions } from './held-sessions.ts';
import type { ServerSession } from './session.ts';

// A waiting action is tried at least once a minute. A server that starts slowly must still be there for that try.
const MAX_IDLE_MS = 90_000;

interface FactSession {
  readonly key: string;
  readonly session: ServerSession;
  users: number;
  lastUseMs: number;
  isStarting?: boolean;
}

/**
 * The sessions in which an executor fetches facts from servers that may remember things. Each agent of a run has its
 * own, because even a read can select an account. They have their own limit, or plans could leave no room for their facts.
 */
export class FactSessions extends HeldSessions<FactSession> {
  async use(
    server: RunServer,
    owner: string,
    fetch: (session: ServerSession) => Promise<FetchedFact>,
  ): Promise<FetchedFact> {
    const key = JSON.stringify([owner, server.name]);
    if (!this.held.has(key) && !this.makeRoom())
      return { cause: 'busy', reason: `the executor has no free session (MANDATE_MAX_MCP_SESSIONS is ${this.limit})` };
    const held = this.held.get(key) ?? { key, session: this.open(server), users: 0, lastUseMs: 0 };
    this.held.set(key, held);
    held.users += 1;
    try {
      const fetched = await fetch(held.session);
      held.isStarting = 'isStarting' in fetched;
      return fetched;
    } finally {
      held.users -= 1;
      held.lastUseMs = Date.now();
    }
  }

  closeIdle(): void {
    for (const held of this.listUnused()) if (Date.now() - held.lastUseMs >= MAX_IDLE_MS) this.close(held);
  }

  private makeRoom(): boolean {
    if (this.held.size < this.limit) return true;
    // Otherwise the agents that wait for a slow server could end each other's starts forever.
    const spare = this.listUnused().filter((held) => !held.isStarting);
    const [oldest] = spare.toSorted((one, other) => one.lastUseMs - other.lastUseMs);
    if (oldest !== undefined) this.close(oldest);
    return oldest !== undefined;
  }

  private listUnused(): FactSession[] {
    return [...this.held.values()].filter(({ users }) => users === 0);
  }
}
