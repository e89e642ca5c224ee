import { CancellationScope, isCancellation, setCurrentDetails } from '@temporalio/workflow';
import type { AgentOutcome } from '../contract/agent/agent.ts';
import type { AgentEndReason, NextAgentStep } from '../contract/agent/next.ts';
import { runTurn } from './agent/run-turn.ts';
import { endAgent, finishAgent, prepareAgent } from './shared/activities.ts';
import { toEndReason } from './shared/failures.ts';

/**
 * Runs one agent through its phases:
 *
 *     BOOTSTRAP, PREFLIGHT, PLAN, EXECUTE, VERIFY, PACKAGE, REPORT, EXIT
 *                                    ^       |
 *                                    +-------+  a failed check or requested changes, up to maxRounds
 *
 * PLAN is skipped for stages without a plan. In any phase, an error can end the agent as FAILED, and an operator or a
 * broken rule as REVOKED.
 *
 * A stage of a governed run starts this workflow. It takes no messages: to end the agent, its run cancels it.
 */
export async function agentRun(): Promise<AgentOutcome> {
  // Used if the agent's record has no reason.
  let why: AgentEndReason = { error: '' };
  try {
    setCurrentDetails('BOOTSTRAP, PREFLIGHT');
    const { secret, ...first } = await prepareAgent();
    let next: NextAgentStep = first;
    while (next.do !== 'give up') {
      switch (next.do) {
        // PLAN or EXECUTE: the agent's program runs now, after a decision, or after a usage limit.
        case 'take a turn':
        case 'ask':
        case 'wait':
          next = await runTurn(next, secret);
          break;
        case 'finish':
          setCurrentDetails('VERIFY, PACKAGE, REPORT');
          next = await finishAgent({ secret });
          break;
        case 'end':
          setCurrentDetails('EXIT');
          return next.outcome;
      }
    }
  } catch (failed) {
    why = isCancellation(failed) ? { error: 'The run of this agent was cancelled.' } : toEndReason(failed);
  }
  setCurrentDetails('FAILED or REVOKED');
  return CancellationScope.nonCancellable(() => endAgent(why));
}
