import { ask, giveUp, keepPlan } from './events.ts';
import type { ToolDecision, JsonObject, Recorded, Turn } from './types.ts';

/** A tool that ends the turn, unless Mandate refuses its text. */
export interface Ending {
  readonly name: string;
  readonly description: string;
  readonly schema: JsonObject;
  run(input: JsonObject): Promise<ToolDecision>;
}

export const KEEP_PLAN = 'keep_plan';

const NO_TEXT: ToolDecision = { outcome: 'refused', reason: 'The argument "text" must be a string that isn\'t empty.' };

/** Returns the ways in which this turn can end. */
export function listEndings(turn: Turn): Ending[] {
  const endings: Ending[] = [];
  const aboutPlan = turn.rechecksPlan ? " The latest plan doesn't run." : '';
  if (turn.rechecksPlan)
    endings.push(
      createEnding(
        KEEP_PLAN,
        'Lets the latest plan run as it is, and ends this turn. Only use it if every step is still right after the differences, and your explanation still true. Call it by itself.',
        "Why the differences don't matter for the plan's steps.",
        keepPlan,
      ),
    );
  if (mayBeLast(turn))
    endings.push(
      createEnding(
        'finish',
        "Ends the job as a success, because everything is done or there was nothing to do. Don't use it if something is missing. Call it by itself.",
        'What was done, or why nothing was needed.',
      ),
    );
  if (turn.mayAsk)
    endings.push(
      createEnding(
        'ask_person',
        `Asks a person about something that only they can know, and ends this turn. You get the answer in your next turn, without this turn's results or steps. Don't use it to ask for approval.${aboutPlan}`,
        'The question, with everything that the person needs to answer it.',
        ask,
      ),
    );
  endings.push(
    createEnding(
      'give_up',
      `Ends the job as a failure, because you can't do all of it. Steps that you have added in this turn don't run.${aboutPlan}`,
      "What was done, what is missing, and why you can't do it.",
      giveUp,
    ),
  );
  return endings;
}

/** Returns whether the job succeeds unless this turn adds steps. Any other turn's reply goes to the approvers. */
function mayBeLast({ phase, mayClearPlan, feedback, rechecksPlan }: Turn): boolean {
  if (rechecksPlan) return false;
  return feedback?.plan === undefined && (phase === 'EXECUTE' || mayClearPlan === true);
}

function createEnding(
  name: string,
  description: string,
  about: string,
  send?: (text: string) => Promise<Recorded>,
): Ending {
  const properties = { text: { type: 'string', description: about } };
  return {
    name,
    description,
    schema: { type: 'object', properties, required: ['text'], additionalProperties: false },
    async run({ text }) {
      if (typeof text !== 'string' || text.trim() === '') return NO_TEXT;
      const answer = await send?.(text);
      return answer?.outcome === 'refused' ? answer : { outcome: 'completed', turnResult: text };
    },
  };
}
