import type { RunRequest } from '../../src/client.ts';
import type { Restore } from '../payment-consistency.ts';

export const WORKFLOW = { name: 'oncall', taskQueue: 'ops' } as const;

/** The two actions of each run, in order. */
export const STEPS = ['scale', 'announce'] as const;
export type Step = (typeof STEPS)[number];

/** Where the model or the approver can keep a run waiting. */
export type Point = `${'propose' | 'approve'} ${Step}` | 'answer';

/** Where a run is during a backup, and where it is when the database is lost. */
export interface Crossing {
  readonly atBackup: Point | 'not started';
  readonly atLoss: Point | 'ended';
  readonly needsApproval: boolean;
}

export const CROSSINGS: readonly Crossing[] = [
  { atBackup: 'approve scale', atLoss: 'approve scale', needsApproval: true },
  { atBackup: 'approve scale', atLoss: 'propose announce', needsApproval: true },
  { atBackup: 'propose scale', atLoss: 'approve announce', needsApproval: true },
  { atBackup: 'propose scale', atLoss: 'propose announce', needsApproval: false },
  { atBackup: 'propose announce', atLoss: 'ended', needsApproval: false },
  { atBackup: 'not started', atLoss: 'propose announce', needsApproval: false },
];

/** A run continues if Temporal still has it, and the database knows its turn and its open proposal. */
export function survivesRestore({ atBackup, atLoss }: Crossing, temporal: Restore['temporal']): boolean {
  if (temporal === 'lost' || atBackup === 'not started') return false;
  return temporal === 'old' || atLoss === atBackup || !atLoss.startsWith('approve');
}

/** Each run has its own agent, so that one failure doesn't lower the trust in the others. */
export function toRunRequest(runId: string, needsApproval: boolean, url: string): RunRequest {
  const agent = { id: runId, workflow: WORKFLOW.name, objective: `Scale up and announce it, at ${url}/${runId}` };
  const approval = needsApproval ? { approvers: [{ id: 'ana' }] } : ('none' as const);
  const actions = [{ kind: 'webhook', approval, timeoutSeconds: 3 }];
  return {
    pipeline: { name: 'incident', stages: [{ kind: 'agent', name: 'work', agent, actions }] },
    requester: 'gus',
  };
}

export function isWorkflowRun(runId: string | undefined): boolean {
  return runId?.startsWith(`${WORKFLOW.name}-`) === true;
}

/** An action's URL ends with its run, its step and the model's wording. */
export function identifyStep(url: unknown): { readonly runId: string; readonly step: Step } {
  const [runId = '', step] = String(url).split('/').slice(-3);
  return { runId, step: step as Step };
}
