import { z } from 'zod';
import type { ModelMessage, ModelRequest } from '../../contract/agent/model-call.ts';
import { toModelName } from '../../contract/agent/model-names.ts';
import type { TranscriptContent, TranscriptResult } from '../../contract/agent/transcript.ts';
import { sha256Hex } from '../../contract/canonical.ts';
import type { RunServer } from '../../contract/dispatch/mcp-server.ts';
import type { AgentStage } from '../../contract/run/pipeline.ts';
import { redactSecrets, redactSecretsIn } from '../../values/secrets.ts';
import { redactReadResult } from '../read-diff/parse-result.ts';
import { digestArguments } from './ending.ts';
import type { TranscriptAddition, TranscriptProgress, UnansweredCall } from './progress.ts';
import { toCallName } from './reply.ts';
import { tryParseJson } from '../../values/json.ts';

type Part = Exclude<ModelMessage['content'], string>[number];
export type ReadServer = Pick<RunServer, 'name' | 'read' | 'keepResults'>;

const OUTCOMES = {
  completed: 'completed',
  planned: 'planned',
  refused: 'refused',
  rejected: 'rejected',
  expired: 'expired',
  cancelled: 'cancelled',
  completed_with_error: 'failed',
  verify_failed: 'failed',
  terminal_unrecoverable: 'failed',
} as const;

/** What Mandate's tools answer. An agent's own tools may answer anything. */
const Decision = z.looseObject({
  outcome: z.enum(Object.keys(OUTCOMES) as (keyof typeof OUTCOMES)[]),
  reason: z.string().optional(),
  message: z.string().optional(),
  note: z.string().optional(),
  receipt: z.unknown().optional(),
});
const TextReceipt = z.strictObject({ text: z.string() });

/** Returns what a request tells the model for the first time. Each one repeats the whole conversation. */
export function describeRequest(
  { system, messages, tools }: Pick<ModelRequest, 'system' | 'messages' | 'tools'>,
  keepsResultOf: (tool: string) => boolean,
  before: TranscriptProgress,
): TranscriptAddition {
  const contents: TranscriptContent[] = [];
  const progress = { ...before, system: sha256Hex(system), open: [...before.open], told: [...before.told] };
  if (progress.system !== before.system)
    contents.push({
      type: 'prompt',
      role: 'system',
      text: redactSecrets(system),
      tools: tools.map(({ name }) => name),
    });

  const replyIndex = messages.findLastIndex(({ role }) => role === 'assistant');
  const reply = listParts(messages[replyIndex]);
  const parts = messages.slice(replyIndex + 1).flatMap(listParts);
  for (const [index, part] of parts.entries()) {
    if (part.type === 'text') {
      const digest = sha256Hex(`${index}/${part.text}`);
      if (progress.told.includes(digest)) continue;
      progress.told.push(digest);
      contents.push({ type: 'prompt', role: 'user', text: redactSecrets(part.text) });
    } else if (part.type === 'tool-result') {
      const call = findAnsweredCall(part, reply, progress.open);
      if (call === undefined) continue;
      progress.open = progress.open.filter((each) => each !== call);
      const answer = describeAnswer(part.output.value, keepsResultOf(call.name));
      contents.push({ type: 'result', call: call.number, name: call.name, ...answer });
    }
  }
  return { contents, progress };
}

function listParts(message: ModelMessage | undefined): Part[] {
  const { content = [] } = message ?? {};
  return typeof content === 'string' ? [{ type: 'text', text: content }] : content;
}

/** The name must match, because it decides whether the result may be kept. */
function findAnsweredCall(
  { toolCallId, toolName }: Extract<Part, { type: 'tool-result' }>,
  reply: readonly Part[],
  open: readonly UnansweredCall[],
): UnansweredCall | undefined {
  const alike = open.filter(({ id, name }) => id === toolCallId && name === toCallName(toolName));
  if (alike.length < 2) return alike[0];
  const made = reply.filter((part) => part.type === 'tool-call').find((call) => call.toolCallId === toolCallId);
  const digest = digestArguments(redactSecretsIn(made?.input));
  return alike.findLast((call) => call.digest === digest) ?? alike[0];
}

/**
 * An agent's own tool can pass a read on under any name. So if one of a stage's servers has `keepResults: false`, or is
 * unknown to this process, results are only kept for the stage's actions and for the reads of its other servers.
 */
export function keepsResultInStage(tool: string, stage: AgentStage, servers: readonly ReadServer[]): boolean {
  const { reads = [], actions } = stage;
  const keeping = servers.filter(({ name, keepResults }) => keepResults && reads.includes(name));
  if (reads.every((name) => keeping.some((server) => server.name === name))) return true;
  const keptReads = keeping.flatMap(({ name, read }) => read.map((each) => `${name}/${each}`));
  return [...keptReads, ...actions.map(({ kind }) => kind)].some((kind) => toModelName(kind) === tool);
}

function describeAnswer(json: string, isKept: boolean): Omit<TranscriptResult, 'type' | 'call' | 'name'> {
  const answer = tryParseJson(json) ?? json;
  const decision = Decision.safeParse(answer).data;
  const outcome = decision === undefined ? 'completed' : OUTCOMES[decision.outcome];
  // A refused read never reached its server, while the reason for a failure is the server's own text.
  if (!isKept && outcome !== 'refused') return { outcome, isNotKept: true };
  if (decision === undefined) return { outcome, text: toRedactedText(answer) };

  const { outcome: _outcome, reason, message, note, receipt, ...others } = decision;
  const data = TextReceipt.safeParse(receipt).data?.text ?? receipt;
  const texts = [message, note, data, Object.keys(others).length > 0 ? others : undefined];
  const text = texts.flatMap((each) => (each === undefined ? [] : toRedactedText(each))).join('\n');
  return { outcome, ...(reason !== undefined && { reason: toRedactedText(reason) }), ...(text !== '' && { text }) };
}

function toRedactedText(value: unknown): string {
  return typeof value === 'string' ? redactReadResult(value) : JSON.stringify(redactSecretsIn(value));
}
