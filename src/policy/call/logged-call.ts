import type { FactChange } from '../../contract/approval/request.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { ServerTool } from '../../contract/mcp.ts';

/** A call of a framework or an MCP client, with the first verdict of the lines. Budgets and approval rules follow it. */
export interface LoggedCall {
  readonly id: string;
  readonly time: string;
  readonly agent: string;
  /** Missing for denied and watched calls. */
  readonly requestId?: string | undefined;
  readonly session: string;
  readonly tool: string;
  readonly input: JsonObject;
  readonly context?: JsonObject | undefined;
  /** Empty unless a project's rules have judged the call. */
  readonly folder: string;
  readonly serverTool?: ServerTool | undefined;
  readonly followsApplied?: true | undefined;
  readonly verdict: 'allow' | 'ask' | 'deny';
  readonly rule: string;
  readonly line?: number | undefined;
  readonly rulesVersion?: string | undefined;
  readonly isWatched: boolean;
  /** Set for an action of a run, whose `tool` is its kind. */
  readonly isAction?: boolean;
  /** The key that the calls of its tool share for one customer, or else in one session. Lists omit it. */
  readonly series?: string;
}

/** Returns the ID under which the call of a `call.denied` entry is logged. */
export function getLoggedCallId({ entryId, run }: LedgerEntry): string {
  return entryId.slice(`${run}/`.length);
}

/** The facts by which an action was judged. They stay out of its state, of which Temporal gets a copy. */
export interface ActionFacts {
  readonly requestId: string;
  readonly time: string;
  readonly context: JsonObject;
  /** The paths that the lines of the tool read, such as `order.status`. */
  readonly read: readonly string[];
  /** Set for a plan's step. Its digest stays in the ledger, and must not confirm a guess of erased facts. */
  readonly salt?: string;
  /** Set for the copy that is kept of the facts on which a person has decided. */
  readonly seenBy?: string;
  /** The changes of facts that have made the action ask. */
  readonly changes?: readonly FactChange[] | undefined;
}

/** What is stored beside the state of an action. */
export type CallRecord = { readonly call: LoggedCall } | { readonly facts: ActionFacts };

export function digestFacts({ context, salt }: { readonly context: unknown; readonly salt?: unknown }): string {
  return digestOf(salt === undefined ? context : [salt, context]);
}
