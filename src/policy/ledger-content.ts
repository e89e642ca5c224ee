import { z } from 'zod';
import { omitUndefined } from '../values/omit-undefined.ts';
import { isRecord, ownValue } from '../values/own-value.ts';
import { Digest, digestOf } from '../contract/canonical.ts';
import type { Json, JsonObject } from '../contract/json.ts';
import type { EntryContent, LedgerEntry, LedgerFact } from '../contract/ledger.ts';
import { emptyField, isMetadata } from './erasure/entry.ts';
import { REMOVED } from './retention.ts';

// The hashed body of an entry has its metadata, and only a salted digest of its content. The content is stored apart,
// so that retention can erase it without breaking the chain.

// Up to 0.9.0, the content had this part of an action, and a hashed body had no empty lists or objects in its place.
const OLD_PAYLOAD = 'action.payload';
const OLD_PLACEHOLDERS: Readonly<Record<string, Json>> = {
  [OLD_PAYLOAD]: {},
  context: {},
  edits: {},
  receipt: {},
  evidence: {},
  errors: [],
  grounds: { code: 'other' },
  errorCause: { code: 'other' },
  digests: [],
  proven: {},
};

/** The field `erasable` of a hashed body. */
const Erasable = z.object({ digest: Digest, fields: z.array(z.string()) });

/** A fact whose `body` is hashed. */
export interface SplitFact extends LedgerFact {
  readonly content?: EntryContent;
}

/** Moves everything but the metadata of a fact out of its body. */
export function splitFact(fact: LedgerFact, createSalt: () => string): SplitFact {
  const erasable = Object.entries(fact.body).filter(([name, value]) => !isMetadata(fact.type, name, value));
  if (erasable.length === 0) return fact;
  const content = { salt: createSalt(), values: Object.fromEntries(erasable) };
  const emptied = Object.fromEntries(erasable.map(([name, value]) => [name, emptyField(name, value)]));
  const body = omitUndefined({ ...fact.body, ...emptied });
  const fields = erasable.map(([name]) => name);
  return { ...fact, body: { ...body, erasable: { digest: digestOf(content), fields } }, content };
}

export function isErasable({ body }: LedgerEntry): boolean {
  return body['erasable'] !== undefined;
}

/** Returns whether an entry had erasable content that is gone. Accepts both forms. */
export function isContentErased({ body, hashedBody = body, content }: LedgerEntry): boolean {
  return hashedBody['erasable'] !== undefined && content === undefined;
}

/** Returns whether an entry's whole action is content. Up to 0.9.0, it never was. Accepts both forms. */
export function hasErasableAction({ body, hashedBody = body }: LedgerEntry): boolean {
  return Erasable.safeParse(hashedBody['erasable']).data?.fields.includes('action') === true;
}

/** Converts the form of exports to that of readers, whose body includes the content. */
export function toShownEntry(entry: LedgerEntry): LedgerEntry {
  const { erasable, ...kept } = entry.body;
  const fields = erasable === undefined ? undefined : Erasable.safeParse(erasable).data?.fields;
  if (fields === undefined) return entry;
  const toPlaceholder = (name: string): Json => ownValue(kept, name) ?? ownValue(OLD_PLACEHOLDERS, name) ?? REMOVED;
  const values = entry.content?.values ?? Object.fromEntries(fields.map((name) => [name, toPlaceholder(name)]));
  const { [OLD_PAYLOAD]: payload, ...others } = values;
  const action = payload === undefined ? {} : { action: { ...toObject(kept['action']), payload } };
  return { ...entry, body: { ...kept, ...others, ...action }, hashedBody: entry.body };
}

/** Returns the form of exports, whose body is the hashed one. */
export function toExportedEntry({ hashedBody, ...entry }: LedgerEntry): LedgerEntry {
  return { ...entry, body: hashedBody ?? entry.body };
}

export async function* toExportedEntries(entries: AsyncIterable<LedgerEntry>): AsyncGenerator<LedgerEntry, void> {
  for await (const entry of entries) yield toExportedEntry(entry);
}

/** Returns what is wrong with the parts of an entry that its hash does not cover. Accepts both forms. */
export function validateContent(entry: LedgerEntry): string | undefined {
  const { body, hashedBody, content } = entry;
  if (content !== undefined) {
    const expected = Erasable.safeParse((hashedBody ?? body)['erasable']).data?.digest ?? 'none';
    const computed = digestOf(content);
    if (computed !== expected)
      return `the entry was changed: its field content has the digest ${computed}, but its body names ${expected}`;
  }
  if (hashedBody !== undefined && digestOf(body) !== digestOf(toShownEntry(toExportedEntry(entry)).body))
    return 'the entry was changed: its body differs from the fields hashedBody and content';
  return undefined;
}

function toObject(value: Json | undefined): JsonObject {
  return isRecord(value) ? value : {};
}
