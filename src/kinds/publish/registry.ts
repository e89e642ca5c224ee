import type { JsonObject } from '../../contract/json.ts';
import type { ExecutionResult } from '../define-kind.ts';

export interface Publication {
  readonly name: string;
  readonly version: string;
  /** The SHA-256 of the validated bytes. */
  readonly digest: string;
  /** The file name of the artifact. */
  readonly file: string;
  readonly bytes: Uint8Array;
  /** Identifies the publication in later look-ups. */
  readonly draftId: string;
}

/** A publication to look up. Its bytes may no longer be available. */
export type PublicationQuery = Omit<Publication, 'bytes'> & {
  readonly bytes: Uint8Array | undefined;
  /** Whether an attempt has started. A registry without markers may then recognize the version by its bytes. */
  readonly hasBegun?: boolean;
};

/**
 * The result of a look-up: the version was published by this draft (`ours`), by another publisher (`taken`), or was not
 * found (`absent`). The last two contain an explanation.
 */
export type LookupResult = { readonly ours: JsonObject } | { readonly taken: string } | { readonly absent: string };

/** A registry of package versions. Each version is published once and never replaced. */
export interface Registry {
  /** Returns why a publication is invalid and what to do, or undefined if it is valid. */
  explainRefusal(publication: Publication): Promise<string | undefined>;
  /** Returns what approvers should know about the content of a valid publication. */
  describeSettings?(publication: Publication): Promise<string | undefined>;
  /** Looks up a version. Throws if the registry cannot be read. */
  findPublication(sought: PublicationQuery): Promise<LookupResult>;
  /** Publishes a new version completely or not at all. Errors mean an unknown outcome. */
  publish(publication: Publication): Promise<ExecutionResult>;
}
