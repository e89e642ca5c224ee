import { z } from 'zod';

/** A request and its action have the same id, so both count as `request`. */
export const IdKind = z.enum(['run', 'request', 'session', 'standingApproval']);
export type IdKind = z.infer<typeof IdKind>;

/** An id that starts with a prefix, and enough to recognise it. */
export const FoundId = z.object({
  kind: IdKind,
  id: z.string(),
  /** The pipeline, the title, the folder or the purpose. For an action without a request, its agent. */
  about: z.string(),
  /** When it began. */
  time: z.string(),
});
export type FoundId = Readonly<z.infer<typeof FoundId>>;

export interface IdQuery {
  /** The start of an id, in the same case. For a session also `AGENT START` or `START`, besides `AGENT/START`. */
  readonly prefix: string;
  /** Default: all. */
  readonly kind?: IdKind | undefined;
}

/** A search returns at most this many ids of each kind. */
export const MAX_FOUND_IDS = 10;
