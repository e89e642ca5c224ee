import { describe, expect, it } from 'vitest';
import { readEventLine } from '../../../src/agent-runtime/command/event-line.ts';
import { createNotificationForFact } from '../../../src/policy/notification/fact-notification.ts';
import { nextAgentStep } from '../../../src/policy/agent/next.ts';
import { markProgramStarted } from '../../../src/policy/agent/program.ts';
import type { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import { anAgentInput, openedAgent } from '../../support/agent-record.ts';
import { anAgentStage } from '../../support/pipelines.ts';

const overseer = { approvers: [{ id: 'ana' }] };
const findings = { secret: { approvers: [{ group: 'security' }] } };

function working(budget: object = { overseer, findings }): AgentLifecycle {
  const { agent } = anAgentStage();
  const changing = openedAgent(anAgentInput({ agent: { ...agent, minConfidence: 0.5, budget } }));
  changing.enterPhase('PREFLIGHT');
  changing.beginWork();
  changing.agent = markProgramStarted(changing.agent);
  return changing;
}

function eventOf(line: object): unknown {
  return readEventLine({ number: 1, bytes: Buffer.from(JSON.stringify(line)), tooLong: false });
}

describe('the confidence of an agent', () => {
  it('is the lowest value of a turn', () => {
    const changing = working();
    changing.applyConfidence(0.6, undefined);
    changing.applyConfidence(0.9, 'a detail');

    expect(changing.agent).toMatchObject({ confidence: 0.6, status: 'RUNNING' });
    expect(markProgramStarted(changing.agent).confidence).toBeUndefined();
  });

  it('below the threshold pauses the agent and asks its overseer, once per topic', () => {
    const changing = working();
    changing.applyConfidence(0.1, 'the price');
    changing.applyConfidence(0.9, 'a detail');

    expect(changing.agent).toMatchObject({ confidence: 0.1, status: 'PAUSED' });
    expect(nextAgentStep(changing.agent)).toMatchObject({
      do: 'ask',
      request: { approvers: [{ id: 'ana' }], title: 'May worker-1 continue? Low confidence: the price' },
    });
    changing.applyApproval({}, ['ana'], 'next');
    changing.applyConfidence(0.2, 'the price');
    expect(changing.agent.status).toBe('RUNNING');
  });

  it('below the threshold is only recorded for agents without an overseer', () => {
    const changing = working({});
    changing.applyConfidence(0.1, undefined);

    expect(changing.agent.status).toBe('RUNNING');
    expect(changing.facts.at(-1)).toMatchObject({ type: 'violation' });
  });
});

describe('a finding', () => {
  it.each([
    ['secret', { group: 'security' }],
    ['other', { id: 'ana' }],
  ])('of the category %s is sent to the configured approvers', (category, approver) => {
    const changing = working();
    changing.handleFinding({
      title: 'A password',
      details: { file: 'a.env' },
      category,
      recommendation: 'Change it',
    });

    expect(nextAgentStep(changing.agent)).toMatchObject({
      do: 'ask',
      request: { approvers: [approver], action: { payload: { category, recommendation: 'Change it' } } },
    });
    const paused = changing.facts.at(-1);
    const fact = { ...paused, run: 'run-1', agent: 'worker-1', entryId: '1', time: '' } as Parameters<
      typeof createNotificationForFact
    >[0];
    expect(createNotificationForFact(fact)?.message).toContain(
      `The agent found: A password (${category}). The agent recommends: Change it`,
    );
  });

  it('does not pause an agent that has ended', () => {
    const changing = working();
    changing.endUnsuccessfully('its machine was lost');
    changing.handleFinding({ title: 'A password' });

    expect(changing.agent.status).toBe('FAILED');
    expect(changing.facts.at(-1)).toMatchObject({ type: 'agent.event', body: { title: 'A password' } });
  });

  it('is accepted even if it is malformed', () => {
    const event = { type: 'finding', title: 'A password' };
    expect(eventOf({ ...event, details: { file: 'a.env' } })).toMatchObject({ kind: 'event', event });
    for (const more of [{ details: ['a.env'] }, { severity: 'high' }, { details: 'x'.repeat(20_000) }]) {
      expect(eventOf({ ...event, ...more })).toMatchObject({ kind: 'event', event });
    }
    expect(eventOf({ type: 'finding' })).toMatchObject({ event: { title: 'Untitled finding' } });
    expect(eventOf({ type: 'proposal' })).toMatchObject({ kind: 'refused' });
  });
});
