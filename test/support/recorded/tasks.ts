import { createMandate } from '../../../src/client.ts';
import { startScriptedTask } from '../scripted-task.ts';
import type { Path } from './path.ts';

export const TASKS: Record<string, Path> = {
  'task-answered-and-reviewed': async ({ mandate }) => {
    const turns = ['say "To cents?"', 'echo 2 > cart.js; say Round', 'echo 3 > cart.js; say Round'];
    const task = await startScriptedTask(mandate, turns);
    await task.decideNext('Request changes: yes');
    await task.decideNext('Request changes: use 3');
    await task.decideNext();
    await task.result();
    return [{ workflowId: task.workflowId }];
  },
  'task-cancelled-in-review': async ({ mandate }) => {
    const task = await startScriptedTask(mandate, ['echo 2 > cart.js; say Round']);
    await task.nextRequest();
    await createMandate(mandate.client).operate(task.runId, { order: 'cancel', by: 'gus', reason: 'not needed' });
    await task.result();
    return [{ workflowId: task.workflowId }];
  },
};
