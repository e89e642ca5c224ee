import type { ModelReply } from '../../contract/agent/model-call.ts';
import type { ModelTokens } from '../../contract/agent/model-cost.ts';
import type { Json } from '../../contract/json.ts';
import { redactSecrets, redactSecretsIn } from '../../values/secrets.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { digestArguments } from './ending.ts';
import type { AnsweredAttempt, TranscriptAddition, TranscriptProgress } from './progress.ts';

export interface CallFigures {
  readonly model: string;
  readonly ms: number;
  readonly tokens?: ModelTokens;
}

// A model can make up a name of any length.
const MAX_NAME = 200;
// A turn accepts 2,000 events.
const MAX_OPEN_CALLS = 2_000;
const MAX_RETRIED = 10;

export function describeReply(
  reply: Pick<ModelReply, 'text' | 'calls'>,
  figures: CallFigures,
  current: AnsweredAttempt,
  before: TranscriptProgress,
): TranscriptAddition {
  const { eventKey, attempt } = current;
  const { retried = [] } = before;
  // An attempt that has timed out may still finish, but the agent doesn't get its reply.
  if (retried.some((each) => each.eventKey === eventKey && each.attempt > attempt))
    return { contents: [], progress: before };

  const calls = reply.calls.map(({ id, name, input }, index) => ({
    id,
    number: before.calls + index + 1,
    name: toCallName(name),
    input: redactSecretsIn(input ?? null) as Json,
  }));
  const stillOpen = before.open.filter((call) => call.eventKey !== eventKey);
  const opened = calls.map(({ input, ...call }) => ({ ...call, eventKey, digest: digestArguments(input) }));
  const isEmpty = calls.length === 0 && reply.text.trim() === '';
  return {
    contents: [
      {
        type: 'reply',
        ...figures,
        text: redactSecrets(reply.text),
        calls: calls.map(({ id: _id, ...call }) => call),
        ...(before.lastReply?.eventKey === eventKey && { replacesPrevious: true }),
      },
    ],
    progress: {
      ...before,
      calls: before.calls + calls.length,
      open: [...stillOpen, ...opened].slice(-MAX_OPEN_CALLS),
      told: isEmpty ? before.told : [],
      lastReply: current,
      ...(attempt > 1 && { retried: [...retried, current].slice(-MAX_RETRIED) }),
    },
  };
}

export function toCallName(name: string): string {
  return truncateWithEllipsis(redactSecrets(name), MAX_NAME);
}
