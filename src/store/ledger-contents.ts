import { SqliteAdapter, type Kysely, type Transaction } from 'kysely';
import { canonicalize } from '../contract/canonical.ts';
import { tryParseJson } from '../contract/json.ts';
import { EntryContent, type LedgerEntry } from '../contract/ledger.ts';
import { findRequestOfEntry } from '../policy/audit/recorded-request.ts';
import { isErasable, toShownEntry } from '../policy/ledger-content.ts';
import { toStorableName } from './approval/request-keys.ts';
import { send } from './database/pipeline.ts';
import type { Tables } from './database/tables.ts';
import { toContentText, toMetadataText } from './search/entry-text.ts';

// Keeps a statement within SQLite's limit of parameters.
const POSITIONS_AT_ONCE = 1_000;

/** Stores the contents of new entries, and the words that find them. */
export async function saveContents(tx: Transaction<Tables>, entries: readonly LedgerEntry[]): Promise<void> {
  const texts = tx.insertInto('ledger_texts').values(entries.map(toTextRow));
  const contents = entries.flatMap((entry) => {
    const { position, time, content } = entry;
    if (content === undefined) return [];
    const searchText = toContentText(content.values);
    return { position, time, requestId: findRequestId(entry), content: canonicalize(content), searchText };
  });
  const isSqlite = tx.getExecutor().adapter instanceof SqliteAdapter;
  // All writers wait for the ledger's lock, so PostgreSQL gets one statement for both tables.
  const joinsBoth = !isSqlite && contents.length > 0;
  if (!joinsBoth) await send(tx, texts);
  const start = joinsBoth ? tx.with('texts', () => texts) : tx;
  if (contents.length > 0) await send(tx, start.insertInto('ledger_contents').values(contents));
}

/** Takes an entry with its hashed body. */
export function toTextRow(entry: LedgerEntry): Tables['ledger_texts'] {
  return { position: entry.position, requestId: findRequestId(entry), searchText: toMetadataText(entry) };
}

/** Returns stored entries as readers see them. Reads nothing for entries without a content, as in older schemas. */
export async function addContents(db: Kysely<Tables>, entries: readonly LedgerEntry[]): Promise<LedgerEntry[]> {
  const positions = entries.filter(isErasable).map(({ position }) => position);
  const contents = new Map<number, EntryContent>();
  while (positions.length > 0) {
    const rows = await db
      .selectFrom('ledger_contents')
      .select(['position', 'content'])
      .where('position', 'in', positions.splice(0, POSITIONS_AT_ONCE))
      .execute();
    for (const { position, content } of rows) contents.set(position, parseContent(content));
  }
  return entries.map((entry) => {
    const content = contents.get(entry.position);
    return toShownEntry(content === undefined ? entry : { ...entry, content });
  });
}

function findRequestId({ entryId, body: { draftId, requestId, request, subject } }: LedgerEntry): string | null {
  const id = findRequestOfEntry(entryId) ?? draftId ?? requestId ?? request ?? subject;
  return typeof id === 'string' ? toStorableName(id) : null;
}

/** Returns a damaged content as `unreadable`, which fails verification. */
function parseContent(text: string): EntryContent {
  return EntryContent.safeParse(tryParseJson(text)).data ?? { salt: '', values: { unreadable: text } };
}
