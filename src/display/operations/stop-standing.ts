import { GlobalStopStep, type GlobalStop } from '../../contract/global-stop.ts';
import { resumeCommand } from '../../policy/pause.ts';
import { isHeldByStop, STEP_EFFECTS, type StopPart } from '../../policy/stop-holds.ts';

/** How a global stop stands. Every page, banner, command and message about one renders this. */
export interface StopStanding extends Pick<GlobalStop, 'by' | 'reason' | 'since'> {
  /** Such as `Everything is stopped`. */
  readonly label: string;
  /** The same for a list of pauses, such as `everything`. */
  readonly subject: string;
  /** What is held, as a sentence. */
  readonly held: string;
  /** What isn't, as a sentence. */
  readonly goesOn: string;
  /** Has a sentence for each part that is still held, for the page of a request, a plan or an agent. */
  readonly holds: Readonly<Partial<Record<StopPart, string>>>;
  /** How an open run stands, unless it waits for something that a person can do now. */
  readonly run: { readonly label: string; readonly reason: string };
  readonly steps: readonly ResumeStep[];
  readonly next: ResumeStep;
  /** Takes the next step. */
  readonly resumeCommand: string;
  /** Holds everything again. Only set once something has been resumed. */
  readonly stopCommand?: string;
}

export interface ResumeStep {
  readonly step: GlobalStopStep;
  /** The text of its button. */
  readonly label: string;
  /** What starts with it, as a sentence. */
  readonly effect: string;
  readonly isDone: boolean;
}

const STEP_LABELS: Readonly<Record<GlobalStopStep, string>> = {
  decisions: 'Reopen approvals',
  effects: 'Execute approved actions',
  runs: 'Continue runs',
};

const TAKEN_STEPS: Readonly<Record<GlobalStopStep, string>> = {
  decisions: 'reopened approvals',
  effects: 'let approved actions run again',
  runs: 'lifted the global stop',
};

const HOLDS: Readonly<Record<StopPart, string>> = {
  decisions: 'Everything is stopped. You can decide once an operator allows it again.',
  approvedActions: 'Approved actions are on hold until an operator resumes them.',
  allowedActions: 'Actions that nobody has approved are on hold until an operator resumes runs.',
  agents: 'Agents are on hold until an operator resumes runs.',
};

const STOPPED_RUN = { label: 'Stopped', reason: 'On hold until an operator lifts the global stop' };

/** By the step that comes next. */
const STATES: Readonly<Record<GlobalStopStep, Pick<StopStanding, 'label' | 'subject' | 'held' | 'goesOn' | 'run'>>> = {
  decisions: {
    label: 'Everything is stopped',
    subject: 'everything',
    held: 'Agents and actions are on hold, nobody can approve or reject requests, and no run can start.',
    goesOn: 'Actions that had already started finish, and deadlines keep running.',
    run: STOPPED_RUN,
  },
  effects: {
    label: 'Actions and agents are stopped',
    subject: 'all actions and agents',
    held: 'Agents and actions are on hold, even approved ones, and no run can start.',
    goesOn: 'Approvers can decide again.',
    run: STOPPED_RUN,
  },
  runs: {
    label: 'Agents are stopped',
    subject: 'all agents',
    held: 'Agents and the actions that nobody has approved are on hold, and no run can start.',
    goesOn: 'Approvers can decide, and the actions and plans that they approve are executed.',
    run: {
      label: 'Partly stopped',
      reason: 'What people have approved is executed. The rest is on hold until an operator resumes runs',
    },
  },
};

export function getStopStanding(stop: GlobalStop): StopStanding {
  const { by, reason, since, still } = stop;
  const toStep = (step: GlobalStopStep): ResumeStep => ({
    step,
    label: STEP_LABELS[step],
    effect: STEP_EFFECTS[step],
    isDone: !still.includes(step),
  });
  const [next = 'runs'] = still;
  const holds = Object.entries(HOLDS).filter(([part]) => isHeldByStop(stop, part as StopPart));
  return {
    by,
    reason,
    since,
    ...STATES[next],
    holds: Object.fromEntries(holds),
    steps: GlobalStopStep.options.map(toStep),
    next: toStep(next),
    resumeCommand: resumeCommand({ scope: 'everything' }),
    ...(next !== 'decisions' && { stopCommand: 'mandate stop-all' }),
  };
}

/** Says all of it for a terminal, with the commands. */
export function describeStopStanding({ label, held, goesOn, ...stop }: StopStanding): string {
  return `${label}. ${held} ${goesOn} ${describeStopCommands(stop)}`;
}

export function describeStopCommands(stop: Pick<StopStanding, 'next' | 'resumeCommand' | 'stopCommand'>): string {
  const again = stop.stopCommand === undefined ? '' : `Stop everything again with "${stop.stopCommand}". `;
  return `${again}${stop.next.label} with: ${stop.resumeCommand}`;
}

/** Says what an operator did with a step, after their name. */
export function describeTakenStep(step: GlobalStopStep): string {
  return TAKEN_STEPS[step];
}
