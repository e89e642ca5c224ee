import { sql, type RawBuilder } from 'kysely';
import { REMOVED } from '../../policy/retention.ts';
import { listSearchWords, splitFolded } from '../../values/search-words.ts';
import { REDACTED } from '../../values/secrets.ts';

// A row that can be searched stores its words in `search_text`. They're folded here, because what `lower` does depends
// on the database and its locale. The text has three parts: IDS tab SUBJECT newline DETAILS.

/** What finds a row, as any data. Only its texts and numbers count, and they must be redacted. */
export interface Searchable {
  readonly ids?: readonly (string | null | undefined)[];
  /** What the row is about. It also finds the rows that belong to this one, such as a request's ledger entries. */
  readonly subject?: unknown;
  /** Only finds the row itself, as the reason of a rejection does. */
  readonly details?: unknown;
}

/** The parts of a row's text that a search reads, besides its IDs. */
export type SearchScope = 'all' | 'subject';

// "42" occurs in every seventh run ID, so only a longer word is looked for in IDs and digests.
const MIN_WORD_IN_IDS = 6;
// A shorter ID was chosen by a person, and is a word like any other.
const LONG_ID = /^[!-~]{16,}$/;
const ID_FIELD =
  /^(?:(?:request|draft|decision|plan|workflow|notification|key|session|action|run)Id|request|run|session|approvedIn|rejectedIn|supersededBy|mandate|token|publicKey|signature)$/;
const DIGEST = /^(?:sha256:)?[\da-f]{40,}$/;
const TIMESTAMP = /^[\d-]{10}T[\d:.]{12}Z$/;
const ENCODED = /^(?=.*\d)(?=.*[A-Z])[\w+/=-]{80,}$/;

export function toSearchText({ ids = [], subject, details }: Searchable): string {
  const opaque: string[] = [];
  const collect = (data: unknown, texts: string[], field = ''): string[] => {
    if (typeof data === 'number') texts.push(String(data));
    else if (typeof data === 'string') {
      if (data !== REMOVED && data !== REDACTED) (isOpaque(data, field) ? opaque : texts).push(data);
    } else if (Array.isArray(data)) for (const item of data) collect(item, texts, field);
    else if (typeof data === 'object' && data !== null)
      for (const [name, value] of Object.entries(data)) collect(value, texts, name);
    return texts;
  };
  const ofSubject = collect(subject, collect(ids, [], 'requestId'));
  const ofDetails = collect(details, []);
  return `${joinFolded(opaque)}\t${joinFolded(ofSubject)}\n${joinFolded(ofDetails)}`;
}

function isOpaque(text: string, field: string): boolean {
  return LONG_ID.test(text) && (ID_FIELD.test(field) || [DIGEST, TIMESTAMP, ENCODED].some((each) => each.test(text)));
}

function joinFolded(texts: readonly string[]): string {
  return ` ${splitFolded(texts.join(' ')).join(' ')} `;
}

/** Returns a condition that each word of a search is in at least one of its places. Undefined without words. */
export function sqlHasEachWord(
  search: string | undefined,
  listPlaces: (word: string) => readonly RawBuilder<unknown>[],
): RawBuilder<boolean> | undefined {
  const conditions = listSearchWords(search ?? '').map((word) => sql`(${sql.join(listPlaces(word), sql` or `)})`);
  return conditions.length === 0 ? undefined : sql<boolean>`(${sql.join(conditions, sql` and `)})`;
}

/** Returns a condition that the text of a table's row has a folded word. */
export function sqlHasWord(table: string, word: string, scope: SearchScope = 'all'): RawBuilder<boolean> {
  const end = scope === 'subject' ? '%\n%' : '%';
  const start = word.length < MIN_WORD_IN_IDS ? '%\t%' : '%';
  const spellings = [word.replaceAll(/[!%_]/g, '!$&'), ...listStoredAmounts(word).map((amount) => ` ${amount} `)];
  const column = sql.raw(`${table}.search_text`);
  const conditions = spellings.map((spelling) => sql`${column} like ${start + spelling + end} escape '!'`);
  return sql<boolean>`(${sql.join(conditions, sql` or `)})`;
}

/** A row shows 25.50 for the argument 25.5 or 2550, and only the rules know which. */
function listStoredAmounts(word: string): string[] {
  if (!/^\d{1,12}\.\d{2,3}$/.test(word)) return [];
  return [Number(word), Number(word.replace('.', ''))].map(String).filter((amount) => amount !== word);
}

/** Returns a condition that the name of a run has a word. */
export function sqlRunNameHasWord(runColumn: string, word: string): RawBuilder<boolean> {
  return sql`(select ${sqlHasWord('runs', word, 'subject')} from runs where runs.id = ${sql.ref(runColumn)})`;
}
