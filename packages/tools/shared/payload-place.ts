// Anyone who reaches Temporal can copy an encrypted payload, so codecs encrypt the place that it's meant for along with it.
// `mandate_tools/encryption/_place.py` does the same in Python.
import type { Payload } from './embedded-payload.ts';
import type { Codec } from './payload-codec.ts';

/** The fields of Temporal's `SerializationContext` that name a place. */
export interface PlaceContext {
  readonly type: string;
  readonly workflowId?: string | undefined;
  readonly activityId?: string | undefined;
}

/** The metadata with the place, if one of Mandate's own processes has written the payload for a team's server. */
export const MANDATE_PLACE = 'mandate-place';
/** The metadata with the place, if any other program with the key has written it. */
export const USER_PLACE = 'mandate-user-place';
/** Such as `1/2` for the first of two arguments, so that nobody can swap them or leave one out. */
export const POSITION = 'mandate-position';
/** The activity's name, if the writer knows it. */
export const ACTIVITY = 'mandate-activity';
/** Marks the input of an activity kind. It's the time in milliseconds until which a worker may start it once, or empty. */
export const START_BY = 'mandate-start-by';

const ALL = [MANDATE_PLACE, USER_PLACE, POSITION, ACTIVITY, START_BY];

/** Returns undefined if the SDK doesn't say where a payload belongs. */
export function describePlace(context: PlaceContext | undefined): string | undefined {
  if (context?.type === 'workflow') return JSON.stringify([context.workflowId]);
  if (context?.type === 'activity') return JSON.stringify([context.workflowId || '', context.activityId]);
  return undefined;
}

export function describePosition(index: number, count: number): string {
  return `${index + 1}/${count}`;
}

export function addPlace(payloads: readonly Payload[], name: string, place: string): Payload[] {
  return payloads.map((payload, index) =>
    addMetadata(payload, { [name]: place, [POSITION]: describePosition(index, payloads.length) }),
  );
}

export function addMetadata({ metadata, data }: Payload, texts: Readonly<Record<string, string>>): Payload {
  const added = Object.entries(texts).map(([name, text]) => [name, Buffer.from(text)]);
  return { metadata: { ...metadata, ...Object.fromEntries(added) }, data: data ?? null };
}

export function readMetadata({ metadata }: Payload, name: string): string | undefined {
  const bytes = metadata?.[name];
  return bytes === undefined ? undefined : Buffer.from(bytes).toString();
}

export function removePlace(payload: Payload): Payload {
  const entries = Object.entries(payload.metadata ?? {});
  if (!entries.some(([name]) => ALL.includes(name))) return payload;
  return { metadata: Object.fromEntries(entries.filter(([name]) => !ALL.includes(name))), data: payload.data ?? null };
}

/** Encrypts payloads for their place, as any program with the key does. */
export function encryptForPlace(codec: Codec, payloads: Payload[], context?: PlaceContext): Promise<Payload[]> {
  const place = describePlace(context);
  return codec.encode(place === undefined ? payloads : addPlace(payloads, USER_PLACE, place));
}
