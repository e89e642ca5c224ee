import type { RunRequest } from '../../src/client.ts';
import type { Restore } from '../restore-notes.ts';

export const WORKFLOW = { name: 'oncall', taskQueue: 'ops' } as const;

/** The two actions of a run without a plan, in order. */
const STEPS = ['scale', 'announce'] as const;

/** The steps of an exact plan. `announce` follows as an unplanned action. */
export const PLANNED = ['drain', 'purge', 'scale', 'reopen'] as const;
export const UNTICKED: Step = 'purge';
/** This step has a request of its own, where a run can be held in the middle of its plan. */
export const ASKS_SEPARATELY: Step = 'scale';

/** The first plan of a run with `replan`. It stops at `REFUSED`, and `announce` needs that step's result. */
export const REPLANNED = ['drain', 'scale', 'reopen'] as const;
export const REFUSED: Step = 'scale';

export type Step = (typeof STEPS | typeof PLANNED)[number];

/** Whether a run's stage has no plan, one exact plan, or exact plans with `replan`. */
export type Planning = 'none' | 'plan' | 'replan';

/** The lists of a run with `replan`: the first, the one after a failure, and the one that needs a result. */
export type List = 'first' | 'corrected' | 'dependent';

/** Where the model or the approver can keep a run waiting. */
export type Point =
  `${'propose' | 'approve'} ${Step}` | `${List} list of ${number}` | `approve ${List} list` | 'answer';

/** Where a run is during a backup, and where it is when the database is lost. */
export interface Crossing {
  readonly atBackup: Point | 'not started';
  readonly atLoss: Point | 'ended';
  readonly needsApproval: boolean;
  readonly planning?: Planning;
  /** Limits the crossing to the one restore in which Temporal remembers more than the database. */
  readonly needsCurrentTemporal?: boolean;
}

const REPLANS = { needsApproval: false, planning: 'replan' } as const;
const LOSES_LIST = { ...REPLANS, needsCurrentTemporal: true } as const;

export const CROSSINGS: readonly Crossing[] = [
  { atBackup: 'approve scale', atLoss: 'approve scale', needsApproval: true },
  { atBackup: 'approve scale', atLoss: 'propose announce', needsApproval: true },
  { atBackup: 'propose scale', atLoss: 'approve announce', needsApproval: true },
  { atBackup: 'propose scale', atLoss: 'propose announce', needsApproval: false },
  { atBackup: 'propose announce', atLoss: 'ended', needsApproval: false },
  { atBackup: 'not started', atLoss: 'propose announce', needsApproval: false },
  { atBackup: 'approve first list', atLoss: 'approve scale', needsApproval: false, planning: 'plan' },
  { atBackup: 'approve scale', atLoss: 'approve scale', needsApproval: true, planning: 'plan' },
  { atBackup: 'approve scale', atLoss: 'propose announce', needsApproval: true, planning: 'plan' },
  { atBackup: 'first list of 1', atLoss: 'first list of 1', ...REPLANS },
  { atBackup: 'corrected list of 1', atLoss: 'approve corrected list', ...REPLANS },
  { atBackup: 'first list of 0', atLoss: 'first list of 3', ...LOSES_LIST },
  { atBackup: 'first list of 0', atLoss: 'approve first list', ...LOSES_LIST },
  { atBackup: 'corrected list of 1', atLoss: 'corrected list of 2', ...LOSES_LIST },
  { atBackup: 'dependent list of 0', atLoss: 'dependent list of 1', ...LOSES_LIST },
  { atBackup: 'dependent list of 0', atLoss: 'approve dependent list', ...LOSES_LIST },
  { atBackup: 'approve corrected list', atLoss: 'dependent list of 1', ...LOSES_LIST },
];

/** A run continues if Temporal still has it, and the database knows its turn and its open proposal. */
export function survivesRestore(
  { atBackup, atLoss, planning = 'none' }: Crossing,
  temporal: Restore['temporal'],
): boolean {
  if (temporal === 'lost' || atBackup === 'not started') return false;
  if (temporal === 'old' || atLoss === atBackup) return true;
  // The list, or the turn that follows a plan, is newer than the backup.
  return planning === 'none' && !atLoss.startsWith('approve');
}

/** Each run has its own agent, so that one failure doesn't lower the trust in the others. */
export function toRunRequest(runId: string, needsApproval: boolean, url: string): RunRequest {
  const agent = { id: runId, workflow: WORKFLOW.name, objective: `Scale up and announce it, at ${url}/${runId}` };
  const byAna = { approvers: [{ id: 'ana' }] };
  const plan = { agent: true, exact: true, replan: readPlanning(runId) === 'replan', approval: byAna } as const;
  const planning = isPlannedRun(runId) && { plan };
  const approval = needsApproval ? byAna : ('none' as const);
  const actions = [{ kind: 'webhook', approval, timeoutSeconds: 3 }];
  return {
    pipeline: { name: 'incident', stages: [{ kind: 'agent', name: 'work', agent, actions, ...planning }] },
    requester: 'gus',
  };
}

export function toRunId(unique: string, planning: Planning): string {
  return `${WORKFLOW.name}-${planning}-${unique}`;
}

export function readPlanning(runId: string): Planning {
  return (['plan', 'replan'] as const).find((planning) => runId.startsWith(toRunId('', planning))) ?? 'none';
}

export function isPlannedRun(runId: string): boolean {
  return readPlanning(runId) !== 'none';
}

/** Returns the effects of a completed run, in order. */
export function listExpectedSteps(runId: string): readonly Step[] {
  return isPlannedRun(runId) ? [...PLANNED.filter((step) => step !== UNTICKED), 'announce'] : STEPS;
}

/** Names a list by its steps, because kills can stop a plan anywhere and so change the plans' numbers. */
export function nameList(isFirst: boolean, steps: readonly Step[]): List {
  if (isFirst) return 'first';
  return steps.includes('announce') ? 'dependent' : 'corrected';
}

export function isWorkflowRun(runId: string | undefined): boolean {
  return runId?.startsWith(`${WORKFLOW.name}-`) === true;
}

/** An action's URL ends with its run, its step and the model's wording. */
export function identifyStep(url: unknown): { readonly runId: string; readonly step: Step } {
  const [runId = '', step] = String(url).split('/').slice(-3);
  return { runId, step: step as Step };
}
