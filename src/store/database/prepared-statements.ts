import { createHash } from 'node:crypto';
import type { PoolClient } from 'pg';
import { isPoolerError } from './unavailable.ts';

// Queries with lists have a statement for each length, which is rarely used again.
const MAX_PARAMETERS = 64;
// The server keeps the plans of a connection in its memory.
const MAX_STATEMENTS = 500;

/** Names the statements of a pool, so that the server parses and plans each only once for a connection. */
export class PreparedStatements {
  readonly #names = new WeakMap<PoolClient, Map<string, string>>();
  #isEnabled: boolean;

  constructor(isEnabled: boolean) {
    this.#isEnabled = isEnabled;
  }

  /** Returns undefined for a statement that is not prepared. A text without parameters may have several statements. */
  nameOf(client: PoolClient, text: string, parameters: readonly unknown[]): string | undefined {
    if (!this.#isEnabled || parameters.length === 0 || parameters.length > MAX_PARAMETERS) return undefined;
    const names = this.#names.get(client) ?? new Map<string, string>();
    this.#names.set(client, names);
    // Behind a pooler, processes share connections, so a name must never mean two statements.
    const name = names.get(text) ?? `mandate_${createHash('sha256').update(text).digest('base64url')}`;
    names.set(text, name);
    return name;
  }

  /** Returns whether a connection has so many statements that a new one should replace it. */
  isFull(client: PoolClient): boolean {
    return (this.#names.get(client)?.size ?? 0) > MAX_STATEMENTS;
  }

  /** Stops preparing if the error shows a pooler that does not support it. */
  noteError(error: unknown): void {
    if (isPoolerError(error)) this.#isEnabled = false;
  }
}
