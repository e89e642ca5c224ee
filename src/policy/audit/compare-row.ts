import { AGENT_CALL_KIND } from '../../contract/agent/agent-call.ts';
import { parsePromotion } from '../../contract/agent/trust.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { JsonObject } from '../../contract/json.ts';
import { truncate } from '../../contract/text.ts';
import { asText } from '../../values/own-value.ts';
import { nameAction } from '../request-row.ts';
import { compareAnswer, isPartlyLost, type RecordedWithSource } from './compare-answer.ts';
import { compareContent } from './compare-content.ts';
import { compareCorrection } from './compare-correction.ts';
import { compareOutcome } from './compare-outcome.ts';
import { compareStep } from './compare-step.ts';
import type { RowComparison, ReportedRequest } from './comparison.ts';
import type { RecordedRequest } from './recorded-request.ts';
import type { RowCheck } from './row-check.ts';

/** Returns whether the ledger shows that a request belongs in the report, with or without the allowed calls. */
export function mustHaveRow(request: RecordedRequest): boolean {
  return request.hasQuestion || request.approvedIn !== undefined || request.last('effect.claimed') !== undefined;
}

/** Compares each column of a row with the ledger. `seconds` follows from the times, so it needs no check of its own. */
export function compareRow(check: RowCheck, reported: ReportedRequest, recorded: RecordedWithSource): void {
  const { request, source } = recorded;
  const { row, isErased } = reported;
  const asking = request.approvedIn === undefined || source === undefined ? request : source;
  const lost = isPartlyLost(recorded) ? 'restored' : undefined;
  const comparison: RowComparison = Object.assign({ check, request, source, asking, lost } as const, reported);

  compareOrigin(comparison);
  compareApprovers(comparison);
  compareAnswer(check, row, recorded, isErased);
  compareOutcome(check, row.outcome, request);
  compareCorrection(comparison);
  compareRule(comparison);
  compareContent(comparison);
  compareStep(comparison);
}

function compareOrigin({ check, row, state, request, asking, lost, isErased }: RowComparison): void {
  const { opening } = request;
  if (opening === undefined) {
    for (const column of ['askedAt', 'requester', 'runId', 'agent', 'tool']) check.skip(column, 'restored');
    return;
  }
  const { action, createdAt } = opening.body;
  const asked = asking.last('approval.requested')?.body;
  // A restore writes the first entry of a lost action long after it was created.
  const lateWriter = lost ?? (request.isOld && request.hasEndedAtOnce ? 'earlier_version' : undefined);
  check.expectTime(
    'askedAt',
    row.askedAt,
    { exact: createdAt, written: opening.time, opened: opening.time },
    lateWriter,
  );
  check.expectSame('requester', row.requester, asked?.requester ?? opening.body.requester, lost);
  // The entries of a request without a run are filed under its workflow.
  check.expectSame('runId', truncate(row.runId ?? state.workflowId, 1_000), opening.run);
  check.expectSame('tool', row.tool, nameAction(action));
  // Without an acting agent, the name is a part of the content.
  const named = isErased ? undefined : (parsePromotion(action)?.agent ?? asText(asked?.context?.['agent']));
  if (opening.agent === null) check.expectSame('agent', row.agent, named);
  else check.expectSame('agent', row.agent && truncate(row.agent, 1_000), opening.agent);
}

function compareRule({ check, row, request, asking, lost, isErased }: RowComparison): void {
  const action = request.opening?.body.action;
  const { asked, claimed } = request.rulings;
  const isAskedAction = asked?.type === 'draft.judged' && request.hasQuestion;
  const cited = (isAskedAction ? asked : claimed) ?? asked ?? asking.call.claimed ?? asking.call.asked;
  const reported = { rule: row.rule, line: row.line, rulesVersion: row.rulesVersion, folder: row.folder };
  let recorded: Partial<JsonObject> = cited?.body ?? {};
  let excuse = lost;
  if (action?.kind === AGENT_CALL_KIND) {
    // Up to 0.1.0, the call of a hook had no action to execute.
    const rule = isErased ? undefined : request.last('approval.requested')?.body.context?.['rule'];
    recorded = { rule, folder: action.target['folder'] };
  } else if (action?.kind === TOOL_CALL && request.last('effect.claimed') === undefined) {
    // A call is judged again when its budget or standing approval runs out.
    const isJudgedAgain = asking.all('draft.deferred').some(({ body }) => body.result === 'not_covered');
    if (cited === undefined || isJudgedAgain) excuse ??= 'not_started';
  }
  for (const [column, value] of Object.entries(reported))
    check.expectSame(
      column,
      value === '' ? undefined : value,
      recorded[column] === '' ? undefined : recorded[column],
      excuse,
    );
}

/** Only a tool call's approvers can change after it was opened, and the ledger doesn't record every removal. */
function compareApprovers({ check, state: { question }, asking, lost }: RowComparison): void {
  const asked = asking.last('approval.requested')?.body;
  if (question === undefined || asked === undefined) return;
  const recorded = new Set([
    ...asked.approvers.map(({ id }) => id),
    ...asking.all('approval.escalated').flatMap(({ body }) => body.approvers),
    ...asking.all('approval.joined').map(({ body }) => body.person),
  ]);
  const reported = question.approval.approvers.map(({ id }) => id);
  const isCall = asked.action.kind === TOOL_CALL;
  if (isCall && reported.every((id) => recorded.has(id))) return;
  // Up to 0.4.0, adding someone who couldn't decide yet left no entry.
  const excuse = isCall && asking.isOld ? 'earlier_version' : undefined;
  check.expectSame('approvers', reported.toSorted().join(', '), [...recorded].sort().join(', '), lost ?? excuse);
}
