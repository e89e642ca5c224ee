import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listMatchingNames, toToolSubject } from '../../contract/dispatch/tool-subject.ts';

/** The file, in the folder of the hooks, with what they must know of the database while Mandate is not running. */
export const DATABASE_COPY_FILE = 'stops.json';

/** A global stop, a revocation or a pause, with what a hook answers to the calls that it names. */
export interface CopiedStop {
  readonly rule: 'stopped' | 'paused';
  readonly because: string;
  /** What the model reads. */
  readonly message: string;
  /** A client, or for a revocation also one of its sessions. Default: all. */
  readonly agent?: string | undefined;
  /** A pattern such as `tool:github/*`. Default: all. */
  readonly tool?: string | undefined;
}

/** A request that is open, or whose decision still answers a duplicate call. */
export interface CopiedRequest {
  readonly key: string;
  /** Set for an approval that lasts for this session. */
  readonly sessionId?: string;
  /** The end of any other decision. */
  readonly untilMs?: number;
}

/** What keeps the questions of a hook out of the terminal. */
export interface InboxCopy {
  /** Why all questions need the inbox. */
  readonly cause?: string | undefined;
  readonly requests: readonly CopiedRequest[];
}

export interface DatabaseCopy {
  /** Identifies the database that the hooks of this data folder use. */
  readonly database: string;
  /** The widest first. */
  readonly stops: readonly CopiedStop[];
  /** Whether people have given denied calls a route. Missing if the configuration file decides. */
  readonly notifiesDenials?: boolean | undefined;
  /** Missing unless hooks may ask in the terminal. */
  readonly inbox?: InboxCopy | undefined;
}

/** Returns undefined if there was never a database. Throws for a damaged file, which may have had a stop. */
export function readDatabaseCopy(hookFolder: string): DatabaseCopy | undefined {
  const file = join(hookFolder, DATABASE_COPY_FILE);
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as DatabaseCopy) : undefined;
}

/** Returns the first stop that names a call. */
export function findCopiedStop(
  stops: readonly CopiedStop[],
  call: { readonly client: string; readonly sessionId: string; readonly tool: string },
): CopiedStop | undefined {
  return stops.find(
    ({ rule, agent = call.client, tool }) =>
      (agent === call.client || (rule === 'stopped' && agent === call.sessionId)) &&
      (tool === undefined || listMatchingNames([tool], toToolSubject(call.tool)).length > 0),
  );
}
