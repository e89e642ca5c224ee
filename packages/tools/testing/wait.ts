import type { CallAnswer, ToolCall } from '../../../src/contract/call/call.ts';
import type { Action } from './actions.ts';
import { addAdvice } from './advice.ts';
import { STOPPED } from './answers.ts';
import { answerAgent, answerPoller } from './later.ts';
import { readClock, type State } from './state.ts';

/** Answers a call, and first waits up to its `waitSeconds`. Throws if the test leaves its request undecided. */
export async function answerCall(state: State, call: ToolCall, hasLeft: () => boolean): Promise<CallAnswer> {
  const answerAt = readClock() + call.waitSeconds * 1_000;
  let joined: Action | undefined;
  for (;;) {
    if (state.isStopped) return STOPPED;
    state.markOverdue();
    const answer = call.dueId === undefined ? answerAgent(state, call, joined) : answerPoller(state, call, joined);
    if (joined === undefined) state.announceChange();
    joined = state.actions.find(({ id }) => id === answer.id);
    if (answer.status !== 'waiting' || joined === undefined) return addAdvice(state.actions, call, answer);
    // A long wait is one call that does not wait, and then several that do.
    if (call.waitSeconds === 0) joined.awaitedSince = undefined;
    if (readClock() >= answerAt || answer.waitsFor === 'limit') return answer;

    joined.awaitedSince ??= readClock();
    const giveUpAt = joined.status === 'waiting' ? joined.awaitedSince + state.timeoutSeconds * 1_000 : Infinity;
    if (readClock() >= giveUpAt) throw new Error(explainUndecided(call, state.timeoutSeconds));
    await state.waitForChange(Math.min(answerAt, giveUpAt));
    if (hasLeft()) return answer;
  }
}

function explainUndecided({ tool, input }: ToolCall, seconds: number): string {
  const problem = `The test has not decided about ${tool} within ${seconds} seconds. Its arguments: ${JSON.stringify(input)}.`;
  return `${problem} Call allow("${tool}") first, decide in onRequest or after waitForRequest, or raise timeoutSeconds.`;
}
