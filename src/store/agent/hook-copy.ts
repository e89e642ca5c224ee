import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Kysely } from 'kysely';
import { sha256Hex } from '../../contract/canonical.ts';
import { toSubjectPattern } from '../../contract/dispatch/subject.ts';
import type { LedgerEntryType } from '../../contract/ledger.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { replaceFile } from '../../files/replace-file.ts';
import { readQuestionPlace } from '../../files/hook/ask-in.ts';
import {
  DATABASE_COPY_FILE,
  readDatabaseCopy,
  type CopiedStop,
  type DatabaseCopy,
  type InboxCopy,
} from '../../files/hook/database-copy.ts';
import {
  EVERYTHING,
  explainPause,
  explainStop,
  type SessionPause,
  type SessionStop,
} from '../../policy/call/stop-text.ts';
import { parsePauseKey } from '../../policy/pause.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { readChangedRoutes } from '../notification/routes.ts';
import { changesInboxCopy, readInboxCopy } from './inbox-copy.ts';

const LOCAL = 'sqlite';
const SHARED_INBOX: InboxCopy = { cause: 'other machines may use the same database', requests: [] };

const CHANGES: ReadonlySet<string> = new Set<LedgerEntryType>([
  'everything.stopped',
  'everything.started',
  'agent.revoked',
  'agent.reinstated',
  'limits.paused',
  'limits.resumed',
  'route.changed',
]);

interface HookPlace {
  /** Default: no hooks use this database. */
  readonly hookFolder?: string | undefined;
  /** The address of PostgreSQL. Default: the SQLite file of the data folder. */
  readonly url?: string | undefined;
}

/**
 * Copies the stops, pauses and revocations to a file for the hooks of this machine, before the write that changes them
 * returns. An operator's command on another database, such as that of production, leaves the file alone.
 */
export function createHookCopy(database: Database, { hookFolder, url }: HookPlace) {
  // A new password does not make it another database.
  const own = url === undefined ? LOCAL : sha256Hex(url.replace(/^.*@|\?.*$/gs, ''));

  const isUsedByHooks = (): boolean => {
    if (hookFolder === undefined || !existsSync(hookFolder)) return false;
    try {
      return (readDatabaseCopy(hookFolder)?.database ?? LOCAL) === own;
    } catch {
      return own === LOCAL;
    }
  };

  const asksInTerminal = (): boolean => hookFolder !== undefined && readQuestionPlace(hookFolder) === 'terminal';

  const copyInbox = async (): Promise<InboxCopy | undefined> => {
    if (!asksInTerminal()) return undefined;
    return own === LOCAL ? database.read(readInboxCopy) : SHARED_INBOX;
  };

  const write = async (): Promise<void> => {
    if (hookFolder === undefined || !existsSync(hookFolder)) return;
    const file = join(hookFolder, DATABASE_COPY_FILE);
    // Another process may have written a later state in the meantime, so each write is followed by another look.
    for (;;) {
      const inbox = await copyInbox();
      const copy: DatabaseCopy = { database: own, ...(await database.read(readForHooks)), inbox };
      const text = JSON.stringify(copy);
      if (readOptionalText(file) === text) return;
      // A stop must outlast a power failure.
      replaceFile(file, text, { flush: true });
    }
  };

  const refresh = async (): Promise<void> => (isUsedByHooks() ? write() : undefined);

  database.setLocalEntryListener(async (entries) => {
    // After a failure, the command and the server try again, and report it.
    if (entries.some(({ type }) => CHANGES.has(type)))
      await (own === LOCAL ? write() : refresh()).catch(() => undefined);
    else if (own === LOCAL && entries.some(changesInboxCopy) && asksInTerminal())
      await refresh().catch(() => undefined);
  }, 'hooks');

  return {
    isUsedByHooks,
    /** Updates the copy if the hooks use this database. */
    refresh,
    /** Makes this the database of the hooks. */
    takeOver: write,
  };
}

/** Returns all stops, pauses and revocations in the form in which hooks keep them. */
export async function readForHooks(db: Kysely<Tables>): Promise<Omit<DatabaseCopy, 'database'>> {
  const pauses = await db.selectFrom('pauses').selectAll().orderBy('what').execute();
  const revoked = await db
    .selectFrom('trust')
    .select(['agent', 'revokedBy', 'revokedBecause'])
    .where('revokedAt', 'is not', null)
    .orderBy('agent')
    .execute();
  const route = (await readChangedRoutes(db)).find((each) => each.route === 'calls_denied');
  const stops = [
    ...pauses.filter(({ what }) => what === 'runs').map(({ by, reason }) => ({ what: EVERYTHING, by, reason })),
    ...revoked.map(({ agent, revokedBy, revokedBecause }) => ({
      what: agent,
      by: revokedBy,
      reason: revokedBecause ?? '',
    })),
  ];
  const paused = pauses.flatMap(({ what, by, reason }) => {
    const target = parsePauseKey(what);
    return target === undefined ? [] : copyPause({ target, by, reason });
  });
  return { stops: [...stops.map(copyStop), ...paused], notifiesDenials: route && route.channels.length > 0 };
}

function copyStop(stop: SessionStop): CopiedStop {
  const agent = stop.what === EVERYTHING ? undefined : stop.what;
  return { rule: 'stopped', because: stop.reason, message: explainStop(stop), agent };
}

/** Only a pause that names its agent or its tool holds the call of a hook. */
function copyPause(pause: SessionPause): CopiedStop[] {
  const { target, reason: because } = pause;
  const copied = { rule: 'paused', because, message: explainPause(pause) } as const;
  if (target.scope === 'agent') return [{ ...copied, agent: target.agent }];
  if (target.scope !== 'tool' || target.tool === undefined) return [];
  return [{ ...copied, agent: target.agent, tool: toSubjectPattern(target.tool) }];
}
