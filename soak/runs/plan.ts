import type { RunRequest } from '../../src/client.ts';
import type { Restore } from '../payment-consistency.ts';

export const WORKFLOW = { name: 'oncall', taskQueue: 'ops' } as const;

/** The two actions of a run without a plan, in order. */
const STEPS = ['scale', 'announce'] as const;

/** The steps of an exact plan. `announce` follows as an unplanned action. */
export const PLANNED = ['drain', 'purge', 'scale', 'reopen'] as const;
export const UNTICKED: Step = 'purge';
/** This step has a request of its own, where a run can be held in the middle of its plan. */
export const ASKS_SEPARATELY: Step = 'scale';

export type Step = (typeof STEPS | typeof PLANNED)[number];

/** Where the model or the approver can keep a run waiting. */
export type Point = `${'propose' | 'approve'} ${Step}` | 'approve plan' | 'answer';

/** Where a run is during a backup, and where it is when the database is lost. */
export interface Crossing {
  readonly atBackup: Point | 'not started';
  readonly atLoss: Point | 'ended';
  readonly needsApproval: boolean;
  readonly hasPlan?: boolean;
}

export const CROSSINGS: readonly Crossing[] = [
  { atBackup: 'approve scale', atLoss: 'approve scale', needsApproval: true },
  { atBackup: 'approve scale', atLoss: 'propose announce', needsApproval: true },
  { atBackup: 'propose scale', atLoss: 'approve announce', needsApproval: true },
  { atBackup: 'propose scale', atLoss: 'propose announce', needsApproval: false },
  { atBackup: 'propose announce', atLoss: 'ended', needsApproval: false },
  { atBackup: 'not started', atLoss: 'propose announce', needsApproval: false },
  { atBackup: 'approve plan', atLoss: 'approve scale', needsApproval: false, hasPlan: true },
  { atBackup: 'approve scale', atLoss: 'approve scale', needsApproval: true, hasPlan: true },
  { atBackup: 'approve scale', atLoss: 'propose announce', needsApproval: true, hasPlan: true },
];

/** A run continues if Temporal still has it, and the database knows its turn and its open proposal. */
export function survivesRestore(
  { atBackup, atLoss, hasPlan = false }: Crossing,
  temporal: Restore['temporal'],
): boolean {
  if (temporal === 'lost' || atBackup === 'not started') return false;
  if (temporal === 'old' || atLoss === atBackup) return true;
  // The turn that follows a plan is newer than the backup.
  return !hasPlan && !atLoss.startsWith('approve');
}

/** Each run has its own agent, so that one failure doesn't lower the trust in the others. */
export function toRunRequest(runId: string, needsApproval: boolean, url: string): RunRequest {
  const agent = { id: runId, workflow: WORKFLOW.name, objective: `Scale up and announce it, at ${url}/${runId}` };
  const byAna = { approvers: [{ id: 'ana' }] };
  const planning = isPlannedRun(runId) && { plan: { agent: true, exact: true, approval: byAna } as const };
  const approval = needsApproval ? byAna : ('none' as const);
  const actions = [{ kind: 'webhook', approval, timeoutSeconds: 3 }];
  return {
    pipeline: { name: 'incident', stages: [{ kind: 'agent', name: 'work', agent, actions, ...planning }] },
    requester: 'gus',
  };
}

export function toRunId(unique: string, hasPlan: boolean): string {
  return `${WORKFLOW.name}-${hasPlan ? 'plan-' : ''}${unique}`;
}

export function isPlannedRun(runId: string): boolean {
  return runId.startsWith(toRunId('', true));
}

/** Returns the effects of a completed run, in order. */
export function listExpectedSteps(runId: string): readonly Step[] {
  return isPlannedRun(runId) ? [...PLANNED.filter((step) => step !== UNTICKED), 'announce'] : STEPS;
}

export function isWorkflowRun(runId: string | undefined): boolean {
  return runId?.startsWith(`${WORKFLOW.name}-`) === true;
}

/** An action's URL ends with its run, its step and the model's wording. */
export function identifyStep(url: unknown): { readonly runId: string; readonly step: Step } {
  const [runId = '', step] = String(url).split('/').slice(-3);
  return { runId, step: step as Step };
}
