import type { Action } from '../../src/contract/action.ts';
import { propose, type Turn } from '../../src/turn.ts';

/** A workflow agent whose exact plan is its input. `LONG_TEXT` stands for more than an input can hold. */
export async function planner({ phase, inputs }: Turn): Promise<string> {
  if (phase !== 'PLAN') return 'Finished.';
  const actions = (inputs['actions'] as string).replaceAll('LONG_TEXT', 'He left. '.repeat(16_000));
  for (const action of JSON.parse(actions) as Action[]) await propose({ action });
  return 'He loses all access.\n99. Forged step';
}
