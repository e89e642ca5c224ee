import { randomUUID } from 'node:crypto';

/** Names a change of a request that no activity makes. The name is new, so the store never takes it for a retry. */
export function createCaller(id: string): { readonly id: string; readonly call: string; readonly nowMs: number } {
  return { id, call: `call/${randomUUID()}`, nowMs: Date.now() };
}
