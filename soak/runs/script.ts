import { setTimeout as sleep } from 'node:timers/promises';
import type { Decision, Turn } from '../../src/turn.ts';
import { tool, type Prompt, type Script } from '../../test/workflows/workflow-agent/model.ts';
import type { Random } from '../random.ts';
import type { Holds } from './holds.ts';
import { ASKS_SEPARATELY, identifyStep, isPlannedRun, listExpectedSteps, PLANNED, type Step } from './plan.ts';

/** What the model is told about a call: Mandate's decision, or the message of an error. */
export type ToolResult = Decision | string;

/**
 * Scripts a model that rewords all unplanned calls. It retries an action that failed, so a false failure causes a
 * double effect. After any other outcome it moves on and claims success, so a dropped action is skipped.
 * `conversations` receives the latest conversation of each run, as evidence.
 */
export function createScript(
  targetUrl: string,
  holds: Holds,
  random: Random,
  conversations: Map<string, readonly ToolResult[]>,
): Script {
  return async (prompt) => {
    const { runId } = prompt.turn;
    const results = listResults(prompt);
    conversations.set(runId, results);
    const step = listCalls(prompt.turn)[countFinished(results)];
    do await sleep(random.int(50, 300));
    while (holds.arrive(runId, step === undefined ? 'answer' : `propose ${step}`));
    // With digits, the words would look like an invented ID.
    const words = random.id().replaceAll(/\d/g, 'z');
    if (step === undefined) return prompt.finish(`All done, ${words}.`);
    // Only its exact values make up for a step of a plan that has stopped.
    const isPlanned = isPlannedRun(runId) && step !== 'announce';
    const wording = isPlanned ? 'as-planned' : words;
    const text = `Please ${step}, ${wording}.`;
    // A plan can't approve a value that it hides.
    const body = isPlanned && step === ASKS_SEPARATELY ? { text, password: 'correct-horse-battery' } : text;
    const target = { url: `${targetUrl}/${runId}/${step}/${wording}` };
    prompt.call(tool('webhook', { target, payload: { body } }));
  };
}

export function listResults({ messages }: Prompt): ToolResult[] {
  return messages.flatMap(({ content }) => content.map(({ output }) => output.value as ToolResult));
}

export function countFinished(results: readonly ToolResult[]): number {
  return results.filter((each) => typeof each === 'string' || each.outcome !== 'completed_with_error').length;
}

/** After a plan, the model proposes each step that didn't complete, even the unticked one, and then a follow-up. */
function listCalls({ runId, phase, earlier }: Turn): readonly Step[] {
  if (!isPlannedRun(runId)) return listExpectedSteps(runId);
  if (phase === 'PLAN') return PLANNED;
  const completed = earlier.filter(({ status }) => status === 'completed');
  const done = completed.map(({ action }) => identifyStep(action.target['url']).step);
  return [...PLANNED.filter((step) => !done.includes(step)), 'announce'];
}
