import { isHookCall } from '../../contract/dispatch/subject.ts';
import { identifySeries } from '../../judge/series.ts';
import { nameFacts } from '../../judge/tool-rules.ts';
import type { CallRecord, LoggedCall } from '../../policy/call/logged-call.ts';
import { hasOnlyRemarks } from '../../policy/call/remarks.ts';
import type { Call } from './call.ts';
import type { Ruling } from './ruling.ts';

export function toLoggedCall(id: string, call: Call, ruling: Ruling): LoggedCall {
  const { agent, folder, given, action } = call;
  const { session, tool, context } = given;
  const { verdict, rule, line } = ruling.byLines ?? ruling;
  const { serverTool, followsApplied, source } = ruling;
  const judged = { verdict, rule, line, rulesVersion: source?.loaded.version, serverTool, followsApplied };
  const time = new Date().toISOString();
  const made = { agent, session, folder, tool, input: action.payload, context };
  return { id, time, ...made, ...judged, isWatched: false, series: identifySeries(made, source?.loaded.rules) };
}

/** Returns what is stored beside a new action. Coding agents keep their own record of their calls. */
export function listCreationRecords(requestId: string, call: Call, ruling: Ruling): CallRecord[] {
  if (isHookCall(call.action)) return [];
  const logged = { ...toLoggedCall(requestId, call, ruling), requestId };
  return [{ call: logged }, ...listFactRecords(requestId, call, ruling)];
}

/** Returns the record of a call's facts, if it has any. */
export function listFactRecords(requestId: string, { given }: Call, ruling: Ruling): CallRecord[] {
  const { context } = given;
  if (context === undefined) return [];
  const { changedFacts: changes, shownFacts } = ruling;
  // An empty path stands for each fact. If each counts for the approval, the request shows them all.
  const all = shownFacts === undefined && hasOnlyRemarks(given) ? [[]] : [];
  const read = nameFacts([...(ruling.facts ?? []), ...all], context);
  return [{ facts: { requestId, time: new Date().toISOString(), context, read, changes } }];
}
