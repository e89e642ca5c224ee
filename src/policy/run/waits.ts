import type { RunWait } from '../../contract/run/run.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { eligibleApproversWithoutVote } from '../approval/deadline.ts';
import type { RequestState } from '../approval/request-state.ts';
import { isEnded } from '../approval/state.ts';
import type { DraftState } from '../dispatch/draft-state.ts';

const MAX_NAMES = 5;

const AWAITED: Readonly<Record<RunWait['cause'], string>> = {
  decision: 'a decision',
  unknown_outcome: 'an operator to check whether it happened',
  restored: 'an operator to check whether it ran before a backup was restored',
  agent_worker: "the agent's worker to be available",
  agent_retry: 'the agent to recover from an error',
  model: "the agent's model to be available",
  tool_call: "one of the agent's tool calls to be let through",
  session: 'an executor to have room for another MCP session',
  task: 'another agent to finish the same task',
  usage_limit: "the model's usage limit to end",
  recheck: "the agent's reads to be repeated",
  rules: 'the rules or its facts to be available',
  worker: 'the service that runs it to be available',
  key: 'the outcome of another action with the same key',
  debounced: 'a rate limit',
  deferred_thermal: 'a rate limit',
  circuit_open: 'a cooldown, because earlier actions of its kind failed',
  frozen: 'a pause to end',
  nothing_started: 'Mandate to start it',
};

/** Returns what holds up a request or an action, or undefined if nothing does. */
export function findWait({ requestId, question, draft }: RequestState): RunWait | undefined {
  const place = { requestId, ...omitUndefined({ stage: question?.subject.stage ?? draft?.request.stage }) };
  if (question !== undefined && !isEnded(question.approval))
    return { ...place, ...toDecisionWait(eligibleApproversWithoutVote(question.approval)) };
  const cause = draft && findCause(draft);
  return cause && { ...place, cause };
}

export function toDecisionWait(people: readonly string[]): RunWait {
  const more = people.length > MAX_NAMES && { morePeople: people.length - MAX_NAMES };
  return { cause: 'decision', people: people.slice(0, MAX_NAMES), ...more };
}

function findCause({ status, restoredFrom, deferred }: DraftState): RunWait['cause'] | undefined {
  if (status === 'needs_reconciliation') return 'unknown_outcome';
  // A claimed MCP call can wait for its server.
  if (status === 'executing') return deferred?.awaits ?? deferred?.result;
  if (status !== 'pending' && status !== 'approved') return undefined;
  if (restoredFrom !== undefined) return 'restored';
  return deferred?.awaits ?? deferred?.result;
}

/** Completes "Waiting for". */
export function describeAwaited({ cause, people = [], morePeople }: RunWait): string {
  if (people.length === 0) return AWAITED[cause];
  return `${AWAITED[cause]} from ${people.join(', ')}${morePeople === undefined ? '' : ` and ${morePeople} more`}`;
}
