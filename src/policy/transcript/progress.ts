import type { TranscriptContent } from '../../contract/agent/transcript.ts';
import { abridgeJson } from '../../values/abridge-json.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';

/** What a turn's transcript has so far. It's stored with the latest entry, so that no call reads the earlier ones. */
export interface TranscriptProgress {
  readonly bytes: number;
  readonly calls: number;
  /** The calls without a result, oldest first. */
  readonly open: readonly UnansweredCall[];
  /** The digest of the latest system message. */
  readonly system?: string;
  /** The digests of the messages since the latest reply that wasn't empty. A repeated request has them again. */
  readonly told: readonly string[];
  readonly lastReply?: AnsweredAttempt;
  /** The latest replies that took more than one attempt. */
  readonly retried?: readonly AnsweredAttempt[];
}

export interface AnsweredAttempt {
  readonly eventKey: string;
  readonly attempt: number;
  readonly time: string;
}

export interface UnansweredCall {
  /** The provider's ID. Some number the calls of each reply from the start, so those of sub-agents can share one. */
  readonly id: string;
  /** Of the model call that has made it. */
  readonly eventKey: string;
  readonly number: number;
  readonly name: string;
  /** Of the redacted arguments, as the ledger has them. */
  readonly digest: string;
}

export interface TranscriptAddition {
  readonly contents: readonly TranscriptContent[];
  readonly progress: TranscriptProgress;
}

export const NO_PROGRESS: TranscriptProgress = { bytes: 0, calls: 0, open: [], told: [] };

const LONG = { prompt: 100_000, reply: 20_000, reason: 2_000, data: 8_000 };
// The end of a turn matters most, so a long one keeps every call and reason, and only the start of its data.
const SHORT = { prompt: 2_000, reply: 2_000, reason: 2_000, data: 300 };
// Enough for 400 results of 4,000 characters.
const SHORTEN_AFTER_BYTES = 2 * 1_024 * 1_024;
const MAX_BYTES = 4 * 1_024 * 1_024;
// What a row takes besides its content.
const ROW_BYTES = 200;

/** Applies a turn's limits to new entries. They must be redacted first, because half a secret isn't recognized. */
export function fitIntoTranscript({ contents, progress }: TranscriptAddition): TranscriptAddition {
  const fitted: TranscriptContent[] = [];
  let { bytes } = progress;
  for (const content of contents) {
    if (bytes > MAX_BYTES) break;
    const shortened = shorten(content, bytes < SHORTEN_AFTER_BYTES ? LONG : SHORT);
    bytes += ROW_BYTES + countJsonBytes(shortened);
    fitted.push(bytes > MAX_BYTES ? { type: 'full' } : shortened);
  }
  return { contents: fitted, progress: { ...progress, bytes } };
}

function shorten(content: TranscriptContent, limits: typeof LONG): TranscriptContent {
  const marks: { isShortened?: true } = {};
  const cut = (text: string, limit: number): string => {
    if (text.length > limit) marks.isShortened = true;
    return truncateWithEllipsis(text, limit);
  };
  switch (content.type) {
    case 'prompt':
      return { ...content, text: cut(content.text, limits.prompt), ...marks };
    case 'failure':
      return { ...content, text: cut(content.text, limits.reason), ...marks };
    case 'reply': {
      const calls = content.calls.map((call) => {
        if (JSON.stringify(call.input).length <= limits.data) return call;
        marks.isShortened = true;
        return { ...call, input: abridgeJson(call.input, limits.data) };
      });
      return { ...content, text: cut(content.text, limits.reply), calls, ...marks };
    }
    case 'result': {
      const { reason, text } = content;
      return {
        ...content,
        ...(reason !== undefined && { reason: cut(reason, limits.reason) }),
        ...(text !== undefined && { text: cut(text, limits.data) }),
        ...marks,
      };
    }
    case 'full':
      return content;
  }
}
