import { describe, expect, it } from 'vitest';
import type { RunRequest } from '../../../src/client.ts';
import type { RunRecord } from '../../../src/policy/run/record.ts';
import { prepareStageInput } from '../../../src/policy/run/step.ts';
import { aGate, anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { endStages, openRun } from '../../support/run-lifecycle.ts';

type Gate = Extract<RunRequest['pipeline']['stages'][number], { kind: 'gate' }>;

const REVIEWERS = ['ann', 'bob', 'cid'] as const;
const reviews = {
  kind: 'parallel' as const,
  name: 'reviews',
  branches: REVIEWERS.map((name) => [anAgentStage([], { name, artifacts: ['vote'] })]),
};

/** The run after its three agents have voted. */
function voted(votes: readonly unknown[], gate: Partial<Gate>): RunRecord {
  const run = openRun(aRunRequest([reviews, { kind: 'gate', name: 'release', ...gate }])).run;
  const ends = REVIEWERS.map((name, index) => [name, { status: 'completed', outputs: { vote: votes[index] } }]);
  return endStages(run, Object.fromEntries(ends));
}

const yes = { verdict: 'approve' };
const no = { verdict: 'reject', reason: 'it is slow' };

describe('the votes of agents', () => {
  it.each([
    ['all of them by default', [yes, yes, yes], undefined, 'completed'],
    ['a quorum', [yes, no, yes], 2, 'completed'],
    ['too few', [yes, no, yes], undefined, 'rejected'],
    ['invalid votes', [yes, 'approve', { verdict: 'yes' }], 2, 'rejected'],
  ])('decide about a gate: %s', (_, votes, quorum, status) => {
    const run = voted(votes, { votes: { of: [...REVIEWERS], ...(quorum !== undefined && { quorum }) } });

    expect(run.status).toBe(status);
  });

  it('are listed with their reasons if the gate stays closed', () => {
    const run = voted([yes, no, {}], { votes: { of: [...REVIEWERS], quorum: 2 } });

    expect(run.stages.at(-1)?.error).toBe(
      '1 of 3 agents approved, but gate release needs 2. bob: it is slow; cid: no vote',
    );
  });

  it('are shown to the approvers', () => {
    const run = voted([yes, yes, no], {
      votes: { of: [...REVIEWERS], quorum: 2 },
      approval: aGate().approval ?? { approvers: [] },
    });
    const gate = run.stages.at(-1);

    expect(gate).toMatchObject({ status: 'running', requestId: 'request-1' });
    expect(gate && prepareStageInput(run, gate)).toMatchObject({
      step: {
        request: { action: { payload: { votes: [{ stage: 'ann' }, {}, { stage: 'cid', reason: 'it is slow' }] } } },
      },
    });
  });
});

describe('the title of a request', () => {
  it.each([
    ['two\nlines\n', 'Publish two lines'],
    ['\u202eabc', 'Publish ?abc'],
    ['x'.repeat(300), `Publish ${'x'.repeat(192)}`],
  ])('is one line for any text of an agent: %j', (vote, title) => {
    const text = 'Publish {{stages.ann.outputs.vote}}';
    const ask = aGate({ title: text, risk: text });
    const run = voted([vote], ask);
    const gate = run.stages.at(-1);

    const read = gate && prepareStageInput(run, gate);

    expect(read).toMatchObject({ step: { request: { title, risk: title } } });
  });

  it("is one line for another agent's action, too", () => {
    const approval = { approvers: [{ id: 'ana' }], title: 'Close {{stages.look.outputs.found}}' };
    const look = anAgentStage([], { name: 'look', artifacts: ['found'] });
    const close = anAgentStage([], { name: 'close', actions: [{ kind: 'ledger_done', approval }] });
    const found = { status: 'completed' as const, outputs: { found: 'two\nlines' } };
    const run = endStages(openRun(aRunRequest([look, close])).run, { look: found });
    const next = run.stages[1];

    expect(next && prepareStageInput(run, next)).toMatchObject({
      input: { stage: { actions: [{ approval: { title: 'Close two lines' } }] } },
    });
  });

  it('has a default if an agent left no text for it', () => {
    const run = voted([' \n'], aGate({ title: '{{stages.ann.outputs.vote}}' }));
    const gate = run.stages.at(-1);

    expect(gate && prepareStageInput(run, gate)).toMatchObject({
      step: { request: { title: 'Continue: test (ask)' } },
    });
  });
});

describe('the condition of a gate', () => {
  it('opens the gate if it is true, and rejects the run otherwise', () => {
    expect(voted([yes], { condition: 'stages.ann.outputs.vote.verdict == "approve"' }).status).toBe('completed');
    expect(voted([no], { condition: 'stages.ann.outputs.vote.verdict == "approve"' })).toMatchObject({
      status: 'rejected',
      stages: [
        {},
        {},
        {},
        {},
        {
          error:
            'Gate release did not open, because its condition is false: stages.ann.outputs.vote.verdict == "approve"',
        },
      ],
    });
  });

  it('fails the gate if it cannot be evaluated', () => {
    expect(voted([{}], { condition: 'stages.ann.outputs.vote.score > 3' }).status).toBe('failed');
  });
});
