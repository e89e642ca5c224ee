import type { Action } from '../../src/contract/action.ts';
import { propose, type Turn } from '../../src/turn.ts';

/** A workflow agent whose exact plan is its input. */
export async function planner({ phase, inputs }: Turn): Promise<string> {
  if (phase !== 'PLAN') return 'Finished.';
  for (const action of JSON.parse(inputs['actions'] as string) as Action[]) await propose({ action });
  return 'He loses all access.\n99. Forged step';
}
