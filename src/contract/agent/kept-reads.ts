import type { JsonObject } from '../json.ts';
import type { ReadAnswer } from './reads.ts';

// Only those whom `maySeeReads` names may see these. They never enter the ledger, a payload, a message or a log.

/** A read with its answer. A failure counts too, because a plan may rest on something not existing. */
export interface KeptRead {
  /** SERVER/TOOL. */
  readonly tool: string;
  /** Not redacted, because the read may be repeated. Missing if the arguments didn't fit. */
  readonly input?: JsonObject;
  /** Only a repeated read can be `refused`, and that answer isn't stored. */
  readonly outcome: ReadAnswer['outcome'];
  /** The result or the reason, redacted. */
  readonly text?: string;
  /** Why `text` is missing: the reads were too large, or the server has `keepResults: false`. */
  readonly notKept?: 'size' | 'server';
  /** Of the text before its redaction. A short result could be guessed from it, so it's never shown. */
  readonly digest: string;
  /** When the call started. */
  readonly timeMs: number;
  /** The number of the turn whose MCP session it ran in. Missing if its server is stateless. */
  readonly session?: number;
  /** Set if it failed because its server was out of order. */
  readonly isUnserved?: true;
}

/** How a repeated read's answer differs from the earlier one. */
export interface ReadChange {
  readonly tool: string;
  /** Redacted. */
  readonly input?: JsonObject;
  /** Plain lines, for the model and for people. */
  readonly text: string;
}

/** The reads on which a plan rests, or those of a recheck that found differences. Oldest first. */
export interface ReadSet {
  readonly reads: readonly KeptRead[];
  /** What a recheck has found. The plan that follows a withdrawn one has them too. */
  readonly changes?: readonly ReadChange[];
}

/** A set belongs to a plan's request, which decides who may see it. */
export interface ReadSetId {
  readonly requestId: string;
  readonly name: string;
}
