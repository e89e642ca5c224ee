import type { InboxItem } from '../../contract/approval/request.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { truncate } from '../../contract/text.ts';
import { readCodingAgentCall } from '../../policy/approval/agent-call-request.ts';
import { labelTool } from '../../values/label.ts';
import { guessMoney } from '../../values/money.ts';
import { nameTool } from '../../policy/display-names.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { escapeCommandTitle, escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { summarizeRequest } from './request-summary.ts';
import type { ShownValue } from './shown-values.ts';

/** Shows what is at stake: a title, a command, or a tool with its arguments on one line. `title` is for other actions. */
export function RequestTitle({ item, title }: { item: InboxItem; title?: string }): Html {
  const call = readCodingAgentCall(item);
  const sentence = call === undefined && title !== undefined ? title : summarizeRequest(item).sentence;
  const { tool, input = {}, command, isFromHook } = call ?? {};
  if (tool !== undefined && isPlainCall(sentence, tool))
    return <CallLine tool={tool} input={input} isEdited={item.context['titleBeforeEdit'] !== undefined} />;
  if (isFromHook !== true || item.context['isTitled'] === true)
    return <span class="title-text">{escapeMisleadingCharacters(sentence)}</span>;
  const Title = command === undefined ? 'span' : 'code';
  return <Title class="title-text">{escapeCommandTitle(sentence)}</Title>;
}

/** Heads the page of a request. A call without a title gets its tool in words, because the arguments follow. */
export function RequestHeading({ item, rows }: { item: InboxItem; rows: readonly ShownValue[] }): Html {
  const { tool } = readCodingAgentCall(item) ?? {};
  if (tool === undefined || !isPlainCall(summarizeRequest(item).sentence, tool)) return <RequestTitle item={item} />;
  const { label, server } = labelTool(tool);
  const money = rows.find(({ field }) => field?.format === 'money') ?? rows.find(({ path }) => path === 'input.amount');
  const amount = money?.text ?? (typeof money?.value === 'number' ? money.value : undefined);
  return (
    <span class="title-text">
      {escapeNonAscii(label)}
      {amount !== undefined && ` ${amount}`}
      {item.context['titleBeforeEdit'] !== undefined && ' (edited)'}
      {server !== undefined && <span class="title-server"> in {escapeNonAscii(server)}</span>}
    </span>
  );
}

function isPlainCall(title: string, tool: string): boolean {
  return title === tool || title.startsWith(`${tool}(`);
}

const MAX_ARGUMENTS = 6;
const MAX_VALUE = 60;

export function CallLine({ tool, input, isEdited }: { tool: string; input: JsonObject; isEdited?: boolean }): Html {
  const values = Object.entries(redactSecretsIn(input)).toSorted(([, a], [, b]) => rankValue(a) - rankValue(b));
  return (
    <span class="title-call">
      <b>{escapeNonAscii(nameTool(tool))}</b>
      {isEdited === true ? ' (edited) ' : ' '}
      <span class="arguments">
        {values.slice(0, MAX_ARGUMENTS).map(([name, value]) => (
          <>
            <span>
              {escapeMisleadingCharacters(shortenValue(name))}{' '}
              <b>{escapeMisleadingCharacters(guessMoney(name, value) ?? shortenValue(value))}</b>
            </span>{' '}
          </>
        ))}
        {values.length > MAX_ARGUMENTS && '…'}
      </span>
    </span>
  );
}

/** A narrow screen cuts the line off, so amounts come first and long texts last. */
function rankValue(value: Json): number {
  if (typeof value === 'number') return 0;
  return JSON.stringify(value).length <= MAX_VALUE / 2 ? 1 : 2;
}

export function shortenValue(value: Json): string {
  const text =
    typeof value === 'string' && value.trim() !== '' ? value.replaceAll(/\r?\n/g, ' ↵ ') : JSON.stringify(value);
  return text.length > MAX_VALUE ? `${truncate(text, MAX_VALUE - 1)}…` : text;
}
