import { retry } from '../../lib/retry.ts';

/** Thrown when the database is down, locked or misconfigured. `cause` is the driver's error. */
export class StoreUnavailable extends Error {
  override readonly name = 'StoreUnavailable';
}

// Long enough for a restart of PostgreSQL or a long write by another process, and acceptable at a terminal.
const PATIENCE_MS = 5_000;
// A migration may hold a lock of PostgreSQL for longer, and a frozen process cannot.
const LOCK_PATIENCE_MS = 10_000;
const FIRST_PAUSE_MS = 3;
// Processes with longer pauses would repeatedly lose a busy SQLite file to new processes.
const LONGEST_PAUSE_MS = 100;

/**
 * Retries database work for some seconds while the error is temporary. The work must be idempotent, because an earlier
 * attempt may have succeeded without an answer.
 * @throws StoreUnavailable after that time, or if the user lacks a privilege; other errors unchanged.
 */
export async function retryDatabaseWork<T>(where: string, work: () => Promise<T>): Promise<T> {
  const start = performance.now();
  const shouldRetry = (error: unknown, attempt: number): boolean => {
    if (!isTransientDatabaseError(error)) return false;
    // Detecting a lost connection or a pause of this process can take longer. The work is then tried once more.
    const isNoticedLate = LOST_CONNECTION.test(getErrorMessage(error)) || PAUSE_CODES.has(getErrorCode(error));
    return (attempt === 1 && isNoticedLate) || performance.now() - start <= getPatienceMs(error);
  };
  // Random, so that colliding processes do not collide again. `randomize` doesn't apply to the longest pause.
  const maxTimeout = LONGEST_PAUSE_MS * (0.5 + Math.random());
  try {
    return await retry(work, { shouldRetry, minTimeout: FIRST_PAUSE_MS, maxTimeout, randomize: true });
  } catch (error) {
    if (getErrorCode(error) === NO_PRIVILEGE) throw createPrivilegeError(where, error);
    throw isTransientDatabaseError(error) ? createUnavailableError(where, error) : error;
  }
}

function getPatienceMs(error: unknown): number {
  return getErrorCode(error) === LOCK_TIMEOUT ? LOCK_PATIENCE_MS : PATIENCE_MS;
}

export function isTransientDatabaseError(error: unknown): boolean {
  const code = getErrorCode(error);
  return (
    isSqliteLockErrorCode(code) ||
    PASSING_CODES.has(code) ||
    code.startsWith('08') ||
    isDiskFullError(error) ||
    isStaleStatement(error) ||
    PASSING_MESSAGES.test(getErrorMessage(error))
  );
}

export function isDiskFullError(error: unknown): boolean {
  return DISK_FULL_CODES.has(getErrorCode(error));
}

/** Returns whether a prepared statement is missing or already exists, because a pooler has swapped the connection. */
export function isPoolerError(error: unknown): boolean {
  return ['26000', '42P05'].includes(getErrorCode(error));
}

/** Returns whether a prepared statement cannot be used: behind a pooler, or after a migration changed its columns. */
export function isStaleStatement(error: unknown): boolean {
  return (
    isPoolerError(error) || (error instanceof Error && 'routine' in error && error.routine === 'RevalidateCachedQuery')
  );
}

function createPrivilegeError(where: string, error: unknown): StoreUnavailable {
  const message = getErrorMessage(error);
  const [, schema] = /for schema (\S+)$/.exec(message) ?? [];
  const advice =
    schema === undefined
      ? "Grant the privilege, or name the owner of Mandate's database and tables in DATABASE_URL."
      : `As the owner of the database, run: GRANT USAGE, CREATE ON SCHEMA ${schema} TO user`;
  return new StoreUnavailable(`${where} refuses this user: ${message}. ${advice}`, { cause: error });
}

function createUnavailableError(where: string, error: unknown): StoreUnavailable {
  const seconds = getPatienceMs(error) / 1_000;
  const message = explainTransientDatabaseError(where, error, `tried for ${seconds} seconds`);
  return new StoreUnavailable(message, { cause: error });
}

function explainTransientDatabaseError(where: string, error: unknown, retryDuration: string): string {
  const code = getErrorCode(error);
  if (isSqliteLockErrorCode(code))
    return `${where} is locked by another process (${retryDuration}). Find that process with lsof, end it, and try again.`;
  if (DISK_FULL_CODES.has(code)) return `${where} has no disk space left (${retryDuration}). Free some space.`;
  switch (code) {
    case 'ENOTFOUND':
      return `${where} has an unknown host name (${retryDuration}). Correct the host in DATABASE_URL, or check your DNS.`;
    case '53300':
      return `${where} refuses more connections (${retryDuration}). Raise its limit, or put a pooler such as PgBouncer in front.`;
    // Poolers use these codes for a wrong password, database or parameter.
    case '08P01':
    case '08004':
      return `${where} refuses the connection (${retryDuration}): ${getErrorMessage(error)}. Check DATABASE_URL and the pooler.`;
    case '25006':
      return `${where} is read-only (${retryDuration}). Check that DATABASE_URL points to the primary server.`;
    case LOCK_TIMEOUT:
      return `${where} is locked by another transaction (${retryDuration}). Look for it in pg_stat_activity.`;
    case '57014':
      return `${where} did not finish a query in time (${retryDuration}). Look for locks and slow queries in pg_stat_activity.`;
    default:
      return `${where} isn't responding (${retryDuration}). Check that the database is running and reachable from this machine.`;
  }
}

/** Returns the code of a driver's or the system's error, or an empty string. */
export function getErrorCode(error: unknown): string {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : '';
}

function getErrorMessage(error: unknown): string {
  return error instanceof Error ? error.message : '';
}

function isSqliteLockErrorCode(code: string): boolean {
  return code.startsWith('SQLITE_BUSY') || code.startsWith('SQLITE_LOCKED');
}

// SQLSTATE codes of PostgreSQL, codes of SQLite, and network errors. Class 08 (connection exceptions) is checked
// separately.
const PASSING_CODES: ReadonlySet<string> = new Set([
  '40001', // serialization failure
  '40P01', // deadlock
  '55P03', // lock not available within lock_timeout
  '25006', // read-only: a failover is in progress, or this connection leads to the former primary
  '25P03', // idle in a transaction for too long: this process was blocked
  '53300', // too many connections
  '57014', // statement cancelled, mostly by statement_timeout
  '57P01', // terminated by an administrator
  '57P02', // server crashed
  '57P03', // server is starting or stopping
  'ECONNREFUSED',
  'ECONNRESET',
  'EPIPE',
  'ETIMEDOUT',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'EAI_AGAIN',
  'ENOTFOUND', // the database's host: DNS may lack it for a moment during a failover
]);

const DISK_FULL_CODES: ReadonlySet<string> = new Set([
  '53100',
  'SQLITE_FULL',
  'SQLITE_IOERR_WRITE', // a quota or a limit for the size of files
  'SQLITE_IOERR_SHMSIZE', // no space for the index of the log, when the file is opened
]);

// Messages of the pg package for lost connections, which have no code.
const PASSING_MESSAGES =
  /^(Connection terminated|Client has encountered a connection error|timeout exceeded when trying to connect)/;
const LOST_CONNECTION = /^(Connection terminated|Client has encountered a connection error)/;
const LOCK_TIMEOUT = '55P03';
const NO_PRIVILEGE = '42501';
// What a process learns after it was paused within a transaction.
const PAUSE_CODES: ReadonlySet<string> = new Set(['25P03', LOCK_TIMEOUT]);
