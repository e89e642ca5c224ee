import type { RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { ServerSession } from './session.ts';

/** Holds sessions by their keys, and knows which are still closing. A subclass decides when they open and close. */
export abstract class HeldSessions<Held extends { readonly key: string; readonly session: ServerSession }> {
  protected readonly held = new Map<string, Held>();
  protected readonly closing = new Map<Held, Promise<void>>();
  protected readonly open: (server: RunServer) => ServerSession;
  protected readonly limit: number;

  constructor(open: (server: RunServer) => ServerSession, limit: number) {
    this.open = open;
    this.limit = limit;
  }

  async closeAll(): Promise<void> {
    for (const held of this.held.values()) this.close(held);
    await Promise.all(this.closing.values());
  }

  protected close(held: Held): void {
    if (this.held.get(held.key) === held) this.held.delete(held.key);
    if (this.closing.has(held)) return;
    const closed = held.session.close().finally(() => this.closing.delete(held));
    this.closing.set(held, closed);
  }
}
