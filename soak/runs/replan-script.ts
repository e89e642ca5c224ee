import { setTimeout as sleep } from 'node:timers/promises';
import type { Turn } from '../../src/turn.ts';
import { tool, type Script } from '../../test/workflows/workflow-agent/model.ts';
import type { Random } from '../random.ts';
import type { Holds } from './holds.ts';
import { identifyStep, nameList, REFUSED, REPLANNED, type Step } from './plan.ts';
import { countFinished, listResults, type ToolResult } from './script.ts';

/**
 * Scripts a model that needs three plans. The receiver refuses a step of the first, the second corrects it, and the
 * third uses its result. Every turn ends with a claim of success, so a lost list looks like a finished job.
 */
export function createReplanScript(
  urls: { readonly accepting: string; readonly refusing: string },
  holds: Holds,
  random: Random,
  conversations: Map<string, readonly ToolResult[]>,
): Script {
  return async (prompt) => {
    const { turn } = prompt;
    const { runId } = turn;
    const results = listResults(prompt);
    conversations.set(runId, results);
    const isFirst = turn.phase === 'PLAN';
    const steps = listSteps(turn);
    const listed = countFinished(results);
    do await sleep(random.int(50, 300));
    while (holds.arrive(runId, steps.length === 0 ? 'answer' : `${nameList(isFirst, steps)} list of ${listed}`));

    const step = steps[listed];
    if (step === undefined) return prompt.finish('All done.');
    const url = `${isFirst && step === REFUSED ? urls.refusing : urls.accepting}/${runId}/${step}/as-planned`;
    const body = step === 'announce' ? { scaled: findCompleted(turn, REFUSED)?.receipt ?? null } : `Please ${step}.`;
    prompt.call(tool('webhook', { target: { url }, payload: { body } }));
  };
}

function listSteps(turn: Turn): Step[] {
  const isDue = (step: Step): boolean => findCompleted(turn, step) === undefined;
  const due = REPLANNED.filter(isDue);
  // A turn that makes no list is the last one, and gets each result at once.
  const mayAnnounce = due.length === 0 || turn.listsActions !== true;
  return mayAnnounce && isDue('announce') ? [...due, 'announce'] : due;
}

function findCompleted({ earlier }: Turn, step: Step): Turn['earlier'][number] | undefined {
  return earlier.find(
    ({ status, action }) => status === 'completed' && identifyStep(action.target['url']).step === step,
  );
}
