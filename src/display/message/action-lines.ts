import type { ShownArgument } from '../../contract/call/shown-call.ts';
import type { JsonObject } from '../../contract/json.ts';
import { nameToolInWords } from '../../values/label.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { readJudgedCall } from '../../policy/approval/agent-call-request.ts';
import { listFindingLines } from '../../policy/approval/finding-text.ts';
import { formatAdjustments } from '../request/shown-adjustments.ts';
import { isLongPlan } from '../../policy/plan/long-plan.ts';
import { listPlanLines, listSummaryLines } from '../plan/list-text.ts';
import { readFileEdit } from '../review/file-edit.ts';
import { quoteLines, valuesText } from '../../policy/review/values-text.ts';
import type { MessageRequest } from './message-request.ts';

const LONG_PLAN = 'The steps are too long for a message. Read them in the web UI or a terminal.';

/** Returns the action of a request. Lines from its author start with `|`, so they can't pass for Mandate's. */
export function listActionLines(request: MessageRequest): string[] {
  const { shownPlan, action } = request;
  if (shownPlan !== undefined)
    return isLongPlan(action)
      ? [...listSummaryLines(shownPlan, request), LONG_PLAN]
      : listPlanLines(shownPlan, request);
  const { added, dropped } = formatAdjustments(request);
  return [
    ...(listFindingLines(request) ?? listValueLines(request)),
    ...(added === undefined ? [] : ['Filled in automatically:', quoteLines(added)]),
    ...(dropped === undefined ? [] : ['Left out or renamed:', quoteLines(dropped)]),
  ];
}

function listValueLines(request: MessageRequest): string[] {
  const { action, shownCall } = request;
  const call = readJudgedCall(request);
  if (call === undefined || shownCall === undefined) {
    return [
      `Action: ${escapeControls(nameToolInWords(action.kind))}`,
      ...quoteValuesUnder('Target', action.target),
      ...quoteValuesUnder('Content', action.payload),
    ];
  }

  const { command, input } = call;
  const { values } = shownCall;
  if (command !== undefined) {
    const options = values.filter(({ path }) => path !== 'command').map(quoteArgument);
    return [
      `Command (${escapeControls(shownCall.toolName)}):`,
      quoteLines(command),
      ...(options.length === 0 ? [] : ['Options:', ...options]),
    ];
  }

  const heading = `Action: ${escapeControls(shownCall.toolName)}`;
  const edit = readFileEdit(input);
  if (edit === undefined) return [heading, ...values.map(quoteArgument)];
  const inDiff = Object.keys(input).filter((name) => !Object.hasOwn(edit.others, name));
  const others = values.filter(({ path }) => !inDiff.includes(path));
  return [heading, ...others.map(quoteArgument), 'Change:', quoteLines(edit.diff)];
}

export function quoteValuesUnder(heading: string, values: JsonObject): string[] {
  return Object.keys(values).length === 0 ? [] : [`${heading}:`, quoteLines(valuesText(values))];
}

function quoteArgument({ label, text, value }: ShownArgument): string {
  const name = escapeControls(label);
  if (typeof value === 'object' && value !== null && Object.keys(value).length > 0)
    return quoteLines(`${name}:\n${valuesText(value)}`.replaceAll('\n', '\n| '));
  return quoteLines(text.includes('\n') ? `${name}:\n${quoteLines(text)}` : `${name}: ${text}`);
}
