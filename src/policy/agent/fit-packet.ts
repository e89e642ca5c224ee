import type { EarlierAction } from '../../contract/agent/protocol.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { MAX_STEPS } from '../plan/limits.ts';
import { noteLargeValue, shrinkLargest } from '../run/large-values.ts';

interface WithEarlier {
  readonly earlier: readonly EarlierAction[];
  readonly moreEarlier?: number | undefined;
}

// For the field `moreEarlier`.
const COUNT_BYTES = 20;

/**
 * Shortens a packet's earlier actions until it fits. Completed ones beyond a full plan go first. Then notes replace the
 * largest receipts, and the largest payloads. If that isn't enough, the oldest actions go.
 */
export function fitPacket<Packet extends WithEarlier>(packet: Packet, maxBytes: number): Packet {
  let fitted = omitActions(packet, packet.earlier.filter(isCompleted).slice(0, -MAX_STEPS), maxBytes);
  for (const shrink of [omitReceipt, omitPayload]) {
    const excess = countJsonBytes(fitted) - maxBytes;
    if (excess <= 0) return fitted;
    fitted = { ...fitted, earlier: shrinkLargest(fitted.earlier, excess, shrink) };
  }
  const completedFirst = fitted.earlier.toSorted((a, b) => Number(isCompleted(b)) - Number(isCompleted(a)));
  return omitActions(fitted, completedFirst, maxBytes);
}

function isCompleted({ status }: EarlierAction): boolean {
  return status === 'completed';
}

function omitActions<Packet extends WithEarlier>(
  packet: Packet,
  candidates: readonly EarlierAction[],
  maxBytes: number,
): Packet {
  let excess = countJsonBytes(packet) - maxBytes;
  if (excess <= 0 || candidates.length === 0) return packet;
  const omitted = new Set<EarlierAction>();
  for (const action of candidates) {
    if (excess + COUNT_BYTES <= 0) break;
    omitted.add(action);
    excess -= countJsonBytes(action);
  }
  const earlier = packet.earlier.filter((action) => !omitted.has(action));
  return { ...packet, earlier, moreEarlier: (packet.moreEarlier ?? 0) + omitted.size };
}

function omitReceipt(earlier: EarlierAction): EarlierAction {
  const { receipt, actionId } = earlier;
  return receipt === undefined ? earlier : { ...earlier, receipt: noteLargeValue('receipt', receipt, actionId) };
}

function omitPayload(earlier: EarlierAction): EarlierAction {
  const { action, actionId } = earlier;
  return { ...earlier, action: { ...action, payload: noteLargeValue('payload', action.payload, actionId) } };
}
