import { findOriginal, type Payload } from '../shared/embedded-payload.ts';
import { readKeyId } from '../shared/encrypted.ts';
import {
  describePlace,
  describePosition,
  MANDATE_PLACE,
  POSITION,
  readMetadata,
  START_BY,
  USER_PLACE,
  type PlaceContext,
} from '../shared/payload-place.ts';
import { EFFECT_ID_PREFIX, FACTS_ID_PREFIX, REFUSED_INPUT } from '../shared/refused-input.ts';

const REASONS = {
  plain: "it isn't encrypted. Give its sender the payload key",
  misplaced: "it wasn't encrypted for this activity. Its sender needs Mandate's codec and a current Temporal SDK",
  unnamed: "it doesn't name this activity. If you call bundleWorkflowCode, pass it EncryptionPlugin too",
  expired: "its time to start has passed. Check that this machine's clock agrees with Mandate's",
  repeated: 'this worker has already received it',
};

export type Refusal = keyof typeof REASONS;

export class RefusedInput extends Error {
  override readonly name = REFUSED_INPUT;

  constructor(refusal: Refusal) {
    super(`The worker refused an activity's payload, because ${REASONS[refusal]}.`);
  }
}

/** Decides whether a worker may run an activity with some payloads. */
export class InputCheck {
  /** Temporal lets anyone reuse the ID of an activity that has closed, so its place alone doesn't stop a copy. */
  private readonly startByMsOfReceived = new Map<string, number>();

  findRefusal(sent: readonly Payload[], decrypted: readonly Payload[], context: PlaceContext): Refusal | undefined {
    if (sent.some((payload) => readKeyId(findOriginal(payload)) === undefined)) return 'plain';
    const isInPlace = (payload: Payload, index: number): boolean =>
      readMetadata(payload, POSITION) === describePosition(index, decrypted.length) && isMeantFor(payload, context);
    if (!decrypted.every(isInPlace)) return 'misplaced';

    const startBy = readMetadata(decrypted[0] ?? {}, START_BY);
    return startBy ? this.receiveOnce(context.activityId ?? '', Number(startBy)) : undefined;
  }

  private receiveOnce(activityId: string, startByMs: number): Refusal | undefined {
    const nowMs = Date.now();
    const received = this.startByMsOfReceived;
    for (const [id, untilMs] of received) if (untilMs < nowMs) received.delete(id);
    if (startByMs < nowMs) return 'expired';
    if (received.has(activityId)) return 'repeated';
    received.set(activityId, startByMs);
    return undefined;
  }
}

function isMeantFor(payload: Payload, context: PlaceContext): boolean {
  const { workflowId, activityId = '' } = context;
  const place = readMetadata(payload, MANDATE_PLACE) ?? readMetadata(payload, USER_PLACE);
  // A result or a summary has the same place as the input.
  const isKind = !workflowId && [EFFECT_ID_PREFIX, FACTS_ID_PREFIX].some((prefix) => activityId.startsWith(prefix));
  if (isKind && readMetadata(payload, START_BY) === undefined) return false;
  if (place === describePlace(context)) return true;
  // A workflow in Python doesn't tell its codec which ID an activity will get.
  return Boolean(workflowId) && place === describePlace({ type: 'activity', workflowId });
}
