import { sql, type RawBuilder } from 'kysely';
import type { LedgerEntry, LedgerEntryType } from '../../contract/ledger.ts';
import type { LoggedCall } from '../../policy/call/logged-call.ts';
import { nameAgent } from '../../policy/display-names.ts';
import { splitFolded } from '../../values/search-words.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { sqlContains } from '../database/contains.ts';
import type { DatabaseKind } from '../database/database.ts';
import { readEntryId } from '../database/entry-id.ts';
import { sqlHasEachWord, sqlHasWord, sqlRunNameHasWord, toSearchText } from './search-text.ts';

// Each word that finds an entry is stored beside its source, and erased with it. Entries are redacted when they're added.

/** Words that a reader sees in each entry of a type, although they aren't stored. */
export interface EntryPhrase {
  readonly text: string;
  readonly type: LedgerEntryType;
  /** Limits the phrase to the entries with this metadata. */
  readonly when?: readonly [field: string, value: string];
}

// Their rows name the request's approvers.
const IS_EXECUTION = sql`ledger.type in ('call.approved', 'call.allowed', 'effect.claimed', 'effect.settled')`;

/** Takes an entry with its hashed body, and returns the text of what retention never erases. */
export function toMetadataText({ run, agent, body: { erasable: _erasable, ...metadata } }: LedgerEntry): string {
  const name = agent ?? /^session\/([^/]+)/.exec(run)?.[1];
  return toSearchText({ ids: [run], subject: [name, name && nameAgent(name), metadata] });
}

export function toContentText(values: unknown): string {
  return toSearchText({ subject: values });
}

/** Only the call log has the arguments of a denied call. Other calls have a request. */
export function toLoggedCallText({ requestId, input }: Pick<LoggedCall, 'requestId' | 'input'>): string | null {
  return requestId === undefined ? toSearchText({ subject: redactSecretsIn(input) }) : null;
}

/** Returns a condition on `ledger`. An entry is also found by what its request is about, and by its run's name. */
export function sqlEntryMatches(
  kind: DatabaseKind,
  search: string | undefined,
  phrases: readonly EntryPhrase[] = [],
): RawBuilder<boolean> | undefined {
  return sqlHasEachWord(search, (word) => [
    ...listPhraseConditions(word, phrases),
    sql`(select ${sqlHasWord('ledger_texts', word)} or (
        select case when ${IS_EXECUTION} then ${sqlHasWord('requests', word)}
          else ${sqlHasWord('requests', word, 'subject')} end
        from requests where requests.id = ledger_texts.request_id)
      from ledger_texts where ledger_texts.position = ledger.position)`,
    sql`(select ${sqlHasWord('kept', word)} from ledger_contents as kept where kept.position = ledger.position)`,
    sqlRunNameHasWord('ledger.run', word),
    sql`case when ledger.type = 'call.denied' then (select ${sqlHasWord('call_log', word)} from call_log
      where call_log.id = substr(${sql.raw(readEntryId(kind))}, length(ledger.run) + 2)) end`,
  ]);
}

function listPhraseConditions(word: string, phrases: readonly EntryPhrase[]): RawBuilder<unknown>[] {
  const typesByField = new Map<string, Set<LedgerEntryType>>();
  for (const { text, type, when } of phrases) {
    if (!splitFolded(text).some((each) => each.includes(word))) continue;
    const field = when === undefined ? '' : `"${when[0]}":${JSON.stringify(when[1])}`;
    typesByField.set(field, (typesByField.get(field) ?? new Set()).add(type));
  }
  return [...typesByField].map(([field, types]) => {
    // `|| ''` keeps the database from using the index of types.
    const isOfType = sql`ledger.type || '' in (${sql.join([...types].map((type) => sql.lit(type)))})`;
    return field === '' ? isOfType : sql`(${isOfType} and ${sqlContains(sql`ledger.body`, field)})`;
  });
}
