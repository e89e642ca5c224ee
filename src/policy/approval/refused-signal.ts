import { MAX_SHOWN_REFUSALS } from '../../contract/approval/request-progress.ts';
import { escapeTemporalMarkup } from '../../contract/temporal-metadata.ts';
import { truncate } from '../../contract/text.ts';
import { escapeControls } from '../../values/plain-text.ts';

/** A decision or an order that did not count, as far as it could be read. */
export interface RefusedMessage {
  /** The verdict or the order. Undefined if the message could not be read. */
  readonly name?: string | undefined;
  /** The person whom the message names. */
  readonly by?: string | undefined;
  readonly requestId?: string | undefined;
  readonly outcome: string;
  readonly message?: string | undefined;
}

const MAX_LINE = 700;

/** Returns the latest refusals as lines for Temporal's web interface, whose senders get no other answer. */
export function describeRefusals(refusals: readonly RefusedMessage[]): string[] {
  const lines = refusals.map(({ name = 'a message', by, requestId, outcome, message = '' }) => {
    const from = by === undefined ? '' : ` from ${by}`;
    const about = requestId === undefined ? '' : ` for request ${requestId}`;
    const line = escapeControls(truncate(`${name}${from}${about} (${outcome}): ${message}`, MAX_LINE));
    return escapeTemporalMarkup(line);
  });
  return [...new Set(lines)].slice(-MAX_SHOWN_REFUSALS);
}

export function explainUnknownSignal(name: string, known: readonly string[]): string {
  // The name is lost together with a payload that is too large.
  const signal = name === '' ? 'The signal' : `The signal ${JSON.stringify(name)}`;
  return `${signal} is unknown; allowed: ${known.join(', ')}.`;
}
