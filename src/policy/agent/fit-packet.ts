import type { EarlierAction } from '../../contract/agent/protocol.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { noteLargeValue, shrinkLargest } from '../run/large-values.ts';

/** Replaces the largest receipts of earlier actions with notes until a packet fits, and then the largest payloads. */
export function fitPacket<Packet extends { readonly earlier: readonly EarlierAction[] }>(
  packet: Packet,
  maxBytes: number,
): Packet {
  let fitted = packet;
  for (const shrink of [omitReceipt, omitPayload]) {
    const excess = countJsonBytes(fitted) - maxBytes;
    if (excess <= 0) break;
    fitted = { ...fitted, earlier: shrinkLargest(fitted.earlier, excess, shrink) };
  }
  return fitted;
}

function omitReceipt(earlier: EarlierAction): EarlierAction {
  const { receipt, actionId } = earlier;
  return receipt === undefined ? earlier : { ...earlier, receipt: noteLargeValue('receipt', receipt, actionId) };
}

function omitPayload(earlier: EarlierAction): EarlierAction {
  const { action, actionId } = earlier;
  return { ...earlier, action: { ...action, payload: noteLargeValue('payload', action.payload, actionId) } };
}
