import type { DoneCall } from '../later/runner.ts';
import { field, isObject, toText, type Fields } from '../values.ts';
import { showParts, showValue } from './model-text.ts';

// Besides plain values, a tool of LangChain can return a message, a command, or a pair of content and artifact.

export function findErrorMessage(result: unknown): Error | undefined {
  const message = findToolMessage(result);
  if (field(message, 'status') !== 'error') return undefined;
  return new Error(toText(field(message, 'content')), { cause: result });
}

/** Returns what a tool has answered, without its artifact or the state that it updates. */
export function readLangChainAnswer(tool: Fields, result: unknown): unknown {
  const output: unknown = returnsPair(tool) && Array.isArray(result) ? result[0] : result;
  const isWrapped = field(output, 'lc_direct_tool_output') === true;
  return isWrapped ? field(findToolMessage(output), 'content') : output;
}

/** A command may also repeat the conversation's earlier messages, so its answer is the last. */
function findToolMessage(output: unknown): unknown {
  if (field(output, 'lc_direct_tool_output') !== true) return undefined;
  if (field(output, 'lg_name') !== 'Command') return output;
  return listMessages(field(output, 'update')).findLast((each) => field(each, 'tool_call_id') !== undefined);
}

export function returnsPair(tool: Fields): boolean {
  return tool['responseFormat'] === 'content_and_artifact';
}

/** Returns the fields of a tool message that was stored as JSON. */
export function readStoredMessage(result: unknown): Fields | undefined {
  const fields = field(result, 'lc') === 1 ? field(result, 'kwargs') : undefined;
  return isObject(fields) && fields['tool_call_id'] !== undefined ? fields : undefined;
}

/** Restores a command or a message of LangChain that was stored as JSON, as the answer to the given call. */
export function reviveOutput(result: unknown, callId: unknown): unknown {
  if (!isObject(result) || Object.getPrototypeOf(result) !== Object.prototype) return result;
  const message = readStoredMessage(result);
  if (message !== undefined) return message['content'];
  if (result['lg_name'] !== 'Command') return result;
  const command = JSON.parse(JSON.stringify(result), (name, value: unknown) =>
    name === 'tool_call_id' ? (callId ?? value) : value,
  ) as Fields;
  const { update = {} } = command;
  const toTuples = (): unknown => (Array.isArray(update) ? update : Object.entries(update ?? {}));
  return Object.assign(Object.create({ _updateAsTuples: toTuples, lc_direct_tool_output: true }) as object, command);
}

/** A model reads neither an artifact nor the state that a command updates. */
export function showLangChainResult(tool: Fields, { callId, result }: DoneCall): string | undefined {
  const content = readContent(returnsPair(tool) && Array.isArray(result) ? result[0] : result, callId);
  const isContent = Array.isArray(content) && content.length > 0 && content.every((each) => field(each, 'type'));
  return isContent ? showParts(content) : showValue(content);
}

function readContent(output: unknown, callId: string): unknown {
  if (field(output, 'lg_name') === 'Command') return findAnswer(field(output, 'update'), callId);
  if (field(output, 'lc_direct_tool_output') === true) return field(output, 'content');
  const message = readStoredMessage(output);
  return message === undefined ? output : message['content'];
}

/** Returns the content of the message with which a command's update answers a call. */
function findAnswer(update: unknown, callId: string): unknown {
  const answer = listMessages(update).find((each) => field(each, 'tool_call_id') === callId);
  return field(answer, 'content');
}

function listMessages(update: unknown): unknown[] {
  const channels: unknown = Array.isArray(update) ? Object.fromEntries(update as [string, unknown][]) : update;
  return [field(channels, 'messages')].flat().map((each) => readStoredMessage(each) ?? each);
}
