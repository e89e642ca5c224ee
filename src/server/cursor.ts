/** The fields of each list's cursor, in sort order. Only ids may contain spaces, so they come last. */
export const INBOX_ORDER = ['priority', 'deadline', 'requestId'] as const;
export const DECIDED_ORDER = ['time', 'requestId'] as const;
export const RUNS_ORDER = ['startedAt', 'runId'] as const;
export const SESSIONS_ORDER = ['startedAt', 'sessionId'] as const;
export const TIMELINE_ORDER = ['at', 'id'] as const;

/** Returns the cursor after the last row of a page. */
export function createCursor<Name extends string>(
  last: Readonly<Record<Name, string>>,
  order: readonly Name[],
): string {
  return order.map((name) => last[name]).join(' ');
}

/** Returns the fields of a cursor, or undefined for the first page. */
export function splitCursor<Name extends string>(
  cursor: string | undefined,
  order: readonly Name[],
): Record<Name, string> | undefined {
  if (cursor === undefined || cursor === '') return undefined;
  const parts = cursor.split(' ');
  const rest = parts.splice(order.length - 1).join(' ');
  return Object.fromEntries(order.map((name, index) => [name, parts[index] ?? rest])) as Record<Name, string>;
}
