import { z } from 'zod';
import { isRecord } from '../values/own-value.ts';
import { TOOL_CALL } from '../contract/call/call.ts';
import { Digest, digestOf } from '../contract/canonical.ts';
import type { Json, JsonObject } from '../contract/json.ts';
import type { EntryContent, LedgerEntry, LedgerFact } from '../contract/ledger.ts';
import { CALL_DENIED, quotesDeniedCall } from './call/denial-text.ts';
import { REMOVED } from './retention.ts';

// The hashed body of an entry about a tool call has only a salted digest of its content. The content is stored apart,
// so that retention can erase it without breaking the chain.

const PAYLOAD = 'action.payload';

/** The fields that can reveal the arguments or the result of a call, with what readers get after their erasure. */
const CONTENT: Readonly<Record<string, Json>> = {
  [PAYLOAD]: {},
  context: {},
  edits: {},
  receipt: {},
  evidence: {},
  errors: [],
  title: REMOVED,
  call: REMOVED,
  because: REMOVED,
  grounds: { code: 'other' },
  reason: REMOVED,
  message: REMOVED,
  error: REMOVED,
  errorCause: { code: 'other' },
  // Digests without a salt, and signatures, would confirm a guess of the arguments.
  digest: REMOVED,
  digests: [],
  contextDigest: REMOVED,
  proof: REMOVED,
  proven: {},
};

/** In other entries, these fields name people. */
const EDIT_CONTENT: Readonly<Record<string, Json>> = { ...CONTENT, from: REMOVED, to: REMOVED };

/** The field `erasable` of a hashed body. */
const Erasable = z.object({ digest: Digest, fields: z.array(z.string()) });

/** A fact whose `body` is hashed. */
export interface SplitFact extends LedgerFact {
  readonly content?: EntryContent;
}

/** Returns the field by which the fact of a request says that it is about a tool call. */
export function markCall({ kind }: { readonly kind: string }): JsonObject {
  return kind === TOOL_CALL ? { kind } : {};
}

/** Moves the erasable content of a fact out of its body. */
export function splitFact(fact: LedgerFact, createSalt: () => string): SplitFact {
  const values = selectErasable(fact);
  const fields = Object.keys(values);
  if (fields.length === 0) return fact;
  const content = { salt: createSalt(), values };
  const body = omit(fact.body, fields);
  if (PAYLOAD in values) body['action'] = omit(toObject(body['action']), ['payload']);
  return { ...fact, body: { ...body, erasable: { digest: digestOf(content), fields } }, content };
}

export function isErasable({ body }: LedgerEntry): boolean {
  return body['erasable'] !== undefined;
}

/** Returns whether an entry had erasable content that is gone. Accepts both forms. */
export function isContentErased({ body, hashedBody = body, content }: LedgerEntry): boolean {
  return hashedBody['erasable'] !== undefined && content === undefined;
}

/** Converts the form of exports to that of readers, whose body includes the content. */
export function toShownEntry(entry: LedgerEntry): LedgerEntry {
  const { erasable, ...kept } = entry.body;
  const fields = erasable === undefined ? undefined : Erasable.safeParse(erasable).data?.fields;
  if (fields === undefined) return entry;
  const values = entry.content?.values ?? Object.fromEntries(fields.map((name) => [name, EDIT_CONTENT[name] ?? null]));
  const { [PAYLOAD]: payload, ...others } = values;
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

/** Other actions keep their content in the ledger. Their facts are erased, so no digest may confirm a guess of those. */
function selectErasable(fact: LedgerFact): JsonObject {
  const values = selectContent(fact);
  if (isAboutCall(fact) || quotesDeniedCall(JSON.stringify(values))) return values;
  const { contextDigest } = values;
  return contextDigest === undefined ? {} : { contextDigest };
}

function isAboutCall({ type, body }: LedgerFact): boolean {
  if (type === 'agent.event') return body['event'] === 'call' || body['errorType'] === CALL_DENIED;
  // A notification does not say which kind of action it is about.
  const isDelivery = type.startsWith('notification.') || type === 'approval.undelivered';
  return isDelivery || type.startsWith('call.') || body['kind'] === TOOL_CALL;
}

function selectContent({ type, body }: LedgerFact): JsonObject {
  const values: JsonObject = {};
  for (const name of Object.keys(type.endsWith('.edited') ? EDIT_CONTENT : CONTENT)) {
    const value = name === PAYLOAD ? toObject(body['action'])['payload'] : body[name];
    if (value !== undefined) values[name] = value;
  }
  return values;
}

function omit(object: JsonObject, names: readonly string[]): JsonObject {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !names.includes(name)));
}

function toObject(value: Json | undefined): JsonObject {
  return isRecord(value) ? value : {};
}
