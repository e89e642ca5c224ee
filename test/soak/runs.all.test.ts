import { expect, it } from 'vitest';
import {
  checkRuns,
  type ObservedRun,
  type RunFacts,
  type StepDecision,
  type StepEffect,
} from '../../soak/runs/consistency.ts';
import { toRunId, type Step } from '../../soak/runs/plan.ts';

function anEffect(step: Step, atMs: number, runId = 'r1'): StepEffect {
  return { runId, step, actionId: `a${atMs}`, atMs };
}

const SCALED = anEffect('scale', 10);
const COMPLETED: RunFacts = {
  runs: [{ id: 'r1', status: 'completed' }],
  effects: [SCALED, anEffect('announce', 20)],
  decisions: [],
};

function ended(status: string): Partial<RunFacts> {
  return { runs: [{ id: 'r1', status }] };
}

function restored(status: string, more: Partial<ObservedRun['restore']> = {}): Partial<RunFacts> {
  const crossing = { atBackup: 'approve scale', atLoss: 'approve scale', needsApproval: true } as const;
  return {
    runs: [
      { id: 'r1', status, restore: { ...crossing, temporal: 'current', restoredAtMs: 50, wasInPlace: true, ...more } },
    ],
  };
}

/** The first step runs again at 40, as another action. */
function repeated(more: Partial<StepDecision> = {}): Partial<RunFacts> {
  return {
    effects: [...COMPLETED.effects, anEffect('scale', 40)],
    decisions: [{ requestId: 'a40', verdict: 'approve', isWarned: true, sentAtMs: 30, ...more }],
  };
}

/** The second step runs after a restore. */
function continued(verdict: StepDecision['verdict']): Partial<RunFacts> {
  return {
    ...restored('completed', { restoredAtMs: 15 }),
    decisions: [{ requestId: 'a20', verdict, isWarned: true, sentAtMs: 18 }],
  };
}

it.each<[string, Partial<RunFacts>]>([
  ['a run that completed both steps', {}],
  ['a duplicate that a warned approver wanted', repeated()],
  ['a confirmed action after a restore', continued('did_not_happen')],
  ['a cancelled run that Temporal has lost', { ...restored('cancelled', { temporal: 'lost' }), effects: [] }],
  ['a failed run whose open proposal is newer than the backup', restored('failed', { atLoss: 'approve announce' })],
  ['a forgotten run that started after the backup', restored('forgotten', { atBackup: 'not started' })],
])('accepts %s', (_, facts) => {
  expect(checkRuns({ ...COMPLETED, ...facts })).toEqual([]);
});

it.each<[string, string, Partial<RunFacts>]>([
  ['double', 'an action that ran twice', { effects: [SCALED, ...COMPLETED.effects] }],
  ['double', 'a duplicate without a warning', repeated({ isWarned: false })],
  ['double', 'a rejected duplicate', repeated({ verdict: 'reject' })],
  ['double', 'consent to another action', repeated({ requestId: 'a20' })],
  ['double', 'consent from before the first effect', repeated({ sentAtMs: 5 })],
  ['double', 'consent from after the second effect', repeated({ sentAtMs: 45 })],
  ['unpermitted', 'an approved but unconfirmed action after a restore', continued('approve')],
  ['skipped', 'a step that only another run took', { effects: [SCALED, anEffect('announce', 20, 'r2')] }],
  ['skipped', 'success without a step after a restore', { ...restored('completed'), effects: [SCALED] }],
  ['lost', 'a run that never ended', ended('open')],
  ['lost', 'a run that never ended after a restore', restored('open', { temporal: 'lost' })],
  ['incomplete', 'a failure after nothing but kills', ended('failed')],
  ['incomplete', 'a failure although the backup has the open proposal', restored('failed')],
  ['incomplete', 'a failure without an open proposal', restored('failed', { atLoss: 'propose announce' })],
  [
    'incomplete',
    'a failure although Temporal went back too',
    restored('failed', { temporal: 'old', atLoss: 'approve announce' }),
  ],
  ['incomplete', "a run that wasn't in flight as planned", restored('completed', { wasInPlace: false })],
])('reports %s for %s', (book, _, facts) => {
  expect(checkRuns({ ...COMPLETED, ...facts })).toMatchObject([{ book, id: 'r1' }]);
});

/** A run with an exact plan. A step with a `!` had its own approval, despite a warning. */
function planned(steps: string, approvedAtMs = 0): RunFacts {
  const id = toRunId('r1', 'plan');
  const words = steps.split(' ');
  const effects = words.map((word, index) => anEffect(word.replace('!', '') as Step, index + 1, id));
  const approval = { verdict: 'approve', isWarned: true } as const;
  const plan = { runId: id, number: 1, ticked: ['drain', 'scale', 'reopen'] } as const;
  const own = effects
    .filter((_, index) => words[index]?.endsWith('!'))
    .map(({ actionId, atMs }) => ({ ...approval, requestId: actionId, sentAtMs: atMs }));
  const decisions = [{ ...approval, requestId: 'plan', sentAtMs: approvedAtMs, plan }, ...own];
  return { runs: [{ id, status: 'completed' }], effects, decisions };
}

it.each<[string[], string, RunFacts]>([
  [[], 'its ticked steps and an approved follow-up', planned('drain scale! reopen announce!')],
  [['unpermitted'], 'a step before its approval', planned('drain scale! reopen announce!', 2)],
  [['unpermitted'], 'an unticked step', planned('drain scale! reopen purge! announce!')],
  [['unpermitted'], 'a step that should have asked', planned('drain scale reopen announce!')],
  [['unpermitted'], 'an unapproved follow-up', planned('drain scale! reopen announce')],
  [['double'], 'a repeated step', planned('drain scale! reopen reopen! announce!')],
  [['order', 'order'], 'swapped steps', planned('drain reopen scale! announce!')],
  [['skipped'], 'a missing step', planned('drain scale! announce!')],
])('reports %j for a plan with %s', (books, _, facts) => {
  expect(checkRuns(facts).map(({ book }) => book)).toEqual(books);
});

/** A run with `replan`. Each plan is its ticked steps, and a step with a `?` didn't run under it. */
function replanned(plans: string[], end: Partial<ObservedRun> = {}): RunFacts {
  const id = toRunId('r1', 'replan');
  const effects: StepEffect[] = [];
  const decisions = plans.map((plan, index): StepDecision => {
    const words = plan.split(' ');
    const sentAtMs = index * 10;
    const ran = words.filter((word) => !word.endsWith('?')) as Step[];
    effects.push(...ran.map((step, at) => anEffect(step, sentAtMs + at + 1, id)));
    const ticked = words.map((word) => word.replace('?', '') as Step);
    const approval = { requestId: `plan${index}`, verdict: 'approve', isWarned: false, sentAtMs } as const;
    return { ...approval, plan: { runId: id, number: index + 1, ticked } };
  });
  return { runs: [{ id, status: 'completed', ...end }], effects, decisions };
}

const TWO_PLANS = ['drain scale? reopen?', 'scale reopen'];
const THREE_PLANS = replanned([...TWO_PLANS, 'announce']);
const LOST_LIST = {
  atBackup: 'dependent list of 0',
  atLoss: 'dependent list of 1',
  needsApproval: false,
  planning: 'replan',
  temporal: 'current',
  restoredAtMs: 50,
  wasInPlace: true,
} as const;

it.each<[string[], string, RunFacts]>([
  [[], 'three plans', THREE_PLANS],
  [[], 'a lost list that fails it', replanned(TWO_PLANS, { status: 'failed', restore: LOST_LIST })],
  [['unfinished'], 'a lost list that reads as the end', replanned(TWO_PLANS, { restore: LOST_LIST })],
  [['unfinished'], 'a lost first list that reads as nothing to do', replanned([], { restore: LOST_LIST })],
  [['double'], 'a step that two plans ran', replanned([...TWO_PLANS, 'reopen announce'])],
  [
    ['unpermitted'],
    'a step that only an earlier plan approved',
    { ...replanned(['drain scale? reopen?', 'scale', 'announce']), effects: THREE_PLANS.effects },
  ],
])('reports %j for a run that plans again, with %s', (books, _, facts) => {
  expect(checkRuns(facts).map(({ book }) => book)).toEqual(books);
});
