import { summarizeCall } from '../../kinds/tool-call.ts';
import type { Action } from '../../contract/action.ts';
import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import { TOOL_CALL, type ToolCall } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import { isHookCall } from '../../contract/dispatch/subject.ts';
import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import type { JsonObject } from '../../contract/json.ts';
import { readNamedValue } from '../../policy/approval/edit-paths.ts';
import { joinWarnings } from '../../policy/approval/warnings.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { toNamedSets, type LineApprovers, type LineTerms } from '../../judge/terms.ts';
import { uniteSets } from '../../policy/approval/sets.ts';
import {
  digestAsRequested,
  findEdits,
  identifyCall,
  type CallDraft,
  type CallRequest,
} from '../../policy/call/call-request.ts';
import type { CallQuestion, CallState } from '../../policy/call/call-state.ts';
import { digestGist, findComparedRemarks } from '../../policy/call/remarks.ts';
import type { RecordedCall } from '../../store/agent/agent-sessions.ts';
import type { NewLaterCall } from '../../store/call/later-calls.ts';
import { citeRuling, type Ruling } from './ruling.ts';

/** What differs between the calls of frameworks, MCP servers and hooks. */
export interface Entrance {
  /** Judges the call, or its edited form, by the current rules. Called in each round until the claim. */
  judge(input: JsonObject): Promise<Ruling>;
  describe(): Description;
  /** Returns whether people's decision about a duplicate call applies to this one. */
  isDecidedFor(request: CallRequest): boolean;
  /** Returns whether people have approved a duplicate call for the rest of this call's session. */
  isSessionApproval?(request: CallRequest): boolean;
  /** Set if people can approve the tool, with any arguments, for the rest of the session. */
  readonly offersSession?: true;
  /** Set if calls can have `later` and `remarks`. */
  readonly offersLater?: true;
  /** Set if a call id can be that of an earlier call. */
  readonly mayReuseId?: true;
  /** Set if a call that meets an unknown outcome waits for its settlement, as it would for an approval. */
  readonly awaitsSettlement?: true;
  /** The tool's input schema, which an approver's edit must meet. */
  readonly inputSchema?: JsonObject | undefined;
}

export interface Description {
  /** Default: the agent, a slash and the call's session. */
  readonly sessionId?: string;
  readonly folder?: string;
  /** Further fields of the action's target. */
  readonly target?: JsonObject;
  /** Fields of the request to people. The terms of a ruling replace them. */
  readonly question?: Partial<CallQuestion>;
}

/** The link to a caller that waits for its answer. */
export interface CallerLink {
  /** Ends the wait. A caller that has gone claims nothing. */
  readonly signal?: AbortSignal | undefined;
  /** Rejects if the caller may no longer act, because its agent key is invalid or its run has ended. */
  readonly checkCaller?: (() => Promise<void>) | undefined;
  /** Called before each wait, whether for people, a limit or a duplicate call. */
  readonly beforeWait?: (() => void) | undefined;
  /** Called when the call starts to wait for people. */
  readonly onWaiting?: ((requestId: string) => void | Promise<void>) | undefined;
}

/** One call of an agent, with everything that follows from its arguments. */
export interface Call {
  readonly agent: string;
  readonly given: ToolCall;
  readonly entrance: Entrance;
  readonly connection: CallerLink;
  readonly sessionId: string;
  readonly folder: string;
  /** Empty if the caller has none. */
  readonly callId: string;
  readonly identity: string;
  readonly action: Action;
  /** Stands for the attempt, which is a secret of the caller. A call without an attempt claims nothing. */
  readonly attemptDigest: string | undefined;
  /** The request to people, without the terms of the rules. */
  readonly question: CallQuestion;
  /** What pollers need to run a call with `later`. Unset for their own calls. */
  readonly forPollers?: Omit<NewLaterCall, 'actionId'>;
}

// A call with `later` keeps no process waiting, so its request can outlast a weekend and a holiday.
const LATER_TIMEOUT_SECONDS = 7 * 86_400;

/** `approvers` decide if neither the entrance nor the rules name approvers. */
export function createCall(
  { agent, given, entrance, connection }: Pick<Call, 'agent' | 'given' | 'entrance' | 'connection'>,
  approvers: { readonly id: string }[],
): Call {
  const { session, tool, input, attempt } = given;
  const { sessionId = `${agent}/${session}`, folder = '', target, question } = entrance.describe();
  const attemptDigest = attempt === undefined ? undefined : digestOf(attempt);
  return {
    agent,
    given,
    entrance,
    connection,
    sessionId,
    folder,
    attemptDigest,
    callId: given.callId || (attemptDigest ?? ''),
    identity: identifyCall(agent, given),
    action: { kind: TOOL_CALL, target: { ...target, tool }, payload: input },
    question: {
      title: summarizeCall(tool, input),
      requester: agent,
      actingAgent: agent,
      run: codingAgentSessionLedgerRun(sessionId),
      irreversible: false,
      ...(approvers.length > 0 && { approvers }),
      ...(given.later === true && { timeoutSeconds: LATER_TIMEOUT_SECONDS }),
      ...question,
      context: { agent, session: sessionId, ...question?.context },
    },
  };
}

/** Returns the request to people under the terms of a ruling. */
export function toQuestion({ question, given }: Call, ruling: Ruling): CallQuestion {
  const { terms, title, lineText, offersSession, isIrreversible: irreversible } = ruling;
  const { quorum = question.rule?.quorum ?? 1, approvers, sets } = toPeople(terms);
  const { timeoutSeconds } = terms;
  const fields = terms.editable?.filter((name) => !isKey(given, name));
  const editable = offersSession ? [...(fields ?? []), ALLOWED_FOR] : fields;
  const undo = irreversible === false ? 'yes' : undefined;
  const isTitled = title !== undefined || undefined;
  const hasFacts = Object.keys(given.context ?? {}).length > 0 || undefined;
  return {
    ...question,
    ...omitUndefined({ approvers, sets, timeoutSeconds, editable, irreversible, title }),
    rule: { ...question.rule, quorum },
    context: { ...question.context, ...omitUndefined({ lineText, undo, isTitled, hasFacts, offersSession }) },
  };
}

/** If an approver could change order 7 to 8, order 8 would run under the key of 7, and then again under its own. */
function isKey({ key, input }: ToolCall, name: string): boolean {
  const value = readNamedValue(input, name);
  return (typeof value === 'string' || typeof value === 'number') && String(value) === key;
}

/** Returns whom a request asks. With several sets of approvers, it asks the people of all. */
export function toPeople(terms: LineTerms): LineApprovers & Pick<CallQuestion, 'sets'> {
  if (terms.also === undefined) return terms;
  const { sets, quorum } = toNamedSets(terms);
  return { approvers: uniteSets(sets), quorum, sets };
}

/** Returns a call whose request is about the arguments as approvers have changed them. */
export function withEdits(call: Call, edits: JsonObject): Call {
  const payload = { ...call.given.input, ...edits };
  const title = summarizeCall(call.given.tool, payload);
  return { ...call, action: { ...call.action, payload }, question: { ...call.question, title } };
}

/** Returns whether a request only continues an earlier wait. */
export function isPoll({ attemptDigest, given }: Call): boolean {
  return attemptDigest === undefined && given.waitSeconds > 0;
}

/** Returns whether duplicate calls with other call IDs are separate calls, even while they wait. */
export function waitsAlone({ given }: Call): boolean {
  return given.later === true && given.repeatable === true && given.key === undefined;
}

/** Returns whether the arguments identify a call. Otherwise its key does, or a hook's session can repeat it. */
export function isIdentifiedByArguments({ given, action }: Call): boolean {
  return given.key === undefined && !isHookCall(action);
}

/** Returns whether an action was requested with a call's arguments. Under a key, it may have had others. */
export function hasArguments(draft: CallDraft, { input }: ToolCall): boolean {
  return draft.digests.includes(digestAsRequested(draft, input));
}

/** Returns the identity of a call with the arguments of its action, if approvers have changed them. */
export function identifyEdited(call: Call, draft: CallDraft): string | undefined {
  return isIdentifiedByArguments(call) ? identifyWithEdits(call, findEdits(draft)) : undefined;
}

export function identifyWithEdits(call: Call, edits: JsonObject | undefined): string | undefined {
  return edits && identifyCall(call.agent, { ...call.given, input: { ...call.given.input, ...edits } });
}

export function digestContext({ given: { context } }: Call): string | undefined {
  return context && digestOf(context);
}

/** Returns how a call with these arguments is compared with reworded ones. It's empty if the call isn't compared. */
export function describeGist(
  { given, sessionId, entrance }: Call,
  { retryGroup }: Ruling,
  input = given.input,
): Pick<CallState, 'remarks' | 'gist' | 'retryGroup'> {
  const isCompared = entrance.offersLater === true || given.remarks !== undefined;
  const chosen = isCompared ? findComparedRemarks(given) : undefined;
  const remarks = retryGroup === undefined ? chosen : true;
  if (remarks === undefined) return {};
  return { remarks, retryGroup, gist: digestGist(retryGroup ?? sessionId, given.tool, input, remarks) };
}

/** Returns what an action stores of a call and its ruling. */
export function toCallState(call: Call, ruling: Ruling): Omit<CallState, 'repetition'> {
  const { identity, sessionId, folder, callId, given } = call;
  const { concerns, note, rules, followsApplied, hookTerms, doneAt, offersSession } = ruling;
  const rulesVersions =
    ruling.sources && Object.fromEntries(ruling.sources.map((each) => [each.folder, each.loaded.version ?? '']));
  const serverTool = rules === undefined ? undefined : ruling.serverTool;
  const inputSchema = ruling.terms.editable?.length ? call.entrance.inputSchema : undefined;
  const warned = { concerns, note, concern: joinWarnings(concerns ?? []) };
  const judged = { rules, serverTool, followsApplied, hookTerms, doneAt, offersSession, alias: given.alias };
  const { earlier, warning, shownFacts, outdated, mayCorrect } = ruling;
  const related = { earlier, outdated, mayCorrect, firstCallId: given.callId };
  const compared = omitUndefined({ ...describeGist(call, ruling), ...related, warning, shownFacts });
  const ruled = {
    ...citeRuling(ruling),
    ...warned,
    ...judged,
    ...compared,
    ...omitUndefined({ inputSchema, rulesVersions, isVisitor: ruling.isVisitor }),
    contextDigest: digestContext(call),
  };
  return { identity, sessionId, folder, callId, store: given.store, question: toQuestion(call, ruling), ...ruled };
}

/** Returns a call as its session lists it. */
export function toRecord(
  { sessionId }: Call,
  { question, folder, rule, line, lines, rulesVersion, because, grounds, contextDigest }: Omit<CallState, 'repetition'>,
): Omit<RecordedCall, 'id' | 'result'> {
  const decided = { rule, line, lines, rulesVersion, because, grounds, contextDigest };
  return { sessionId, folder, time: new Date().toISOString(), call: question.title, ...decided };
}
