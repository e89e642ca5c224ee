import { isObject } from '../values.ts';

// AI SDK 5 passes only the result to `toModelOutput`, so a note can't be found by the id of its call.

const MAX_CALLS = 1_000;
const MAX_KEY_LENGTH = 200;
// It quotes nothing, because the note itself may be about another customer's call.
const UNCERTAIN_NOTE =
  'An approver may have changed the arguments of this call, or it may be a duplicate that did not run again. ' +
  'Do not tell the user any details that the result does not confirm.';

interface Entry {
  readonly note: string | undefined;
  /** The same result may belong to another call, or even to another customer. */
  readonly isAmbiguous: boolean;
  isRead: boolean;
}

/** Finds the note about a duplicate or an edit by the call's result. */
export class NotesByResult {
  private readonly objects = new WeakMap<object, Entry>();
  private readonly values = new Map<unknown, Entry>();
  private readonly hasManySessions: boolean;

  constructor(hasManySessions: boolean) {
    this.hasManySessions = hasManySessions;
  }

  add(result: unknown, note: string | undefined): void {
    const earlier = this.find(result);
    const parallel = earlier?.isRead === false ? earlier : undefined;
    const hasConflict = parallel !== undefined && (parallel.isAmbiguous || parallel.note !== note);
    const isUnique = isObject(result) && earlier === undefined;
    const isAmbiguous = hasConflict || (this.hasManySessions && !isUnique);
    const entry = { note: note ?? parallel?.note, isAmbiguous, isRead: false };
    if (isObject(result)) this.objects.set(result, entry);
    else remember(this.values, toKey(result), entry);
  }

  read(result: unknown): string | undefined {
    const entry = this.find(result);
    if (entry === undefined) return undefined;
    entry.isRead = true;
    if (entry.note === undefined || !entry.isAmbiguous) return entry.note;
    return UNCERTAIN_NOTE;
  }

  private find(result: unknown): Entry | undefined {
    return isObject(result) ? this.objects.get(result) : this.values.get(toKey(result));
  }
}

/** Results can be large, so only the start of a string is kept. */
function toKey(result: unknown): unknown {
  return typeof result === 'string' ? JSON.stringify([result.length, result.slice(0, MAX_KEY_LENGTH)]) : result;
}

export function remember<Value>(calls: Map<unknown, Value>, key: unknown, value: Value): void {
  calls.set(key, value);
  if (calls.size > MAX_CALLS) calls.delete(calls.keys().next().value);
}
