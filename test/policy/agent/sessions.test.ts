import { describe, expect, it } from 'vitest';
import { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import type { AgentRecord, HistoryPoint } from '../../../src/policy/agent/record.ts';
import { addSessionCall, findSessionNeed, recordSessionLoss } from '../../../src/policy/agent/sessions.ts';

const call = (callId: string, sentAt?: HistoryPoint) => ({ server: 'crm', callId, sentAt });
const at = (workflowId: string, eventId: number, runId = 'first') => ({ workflowId, runId, eventId });

function aTurn(calls: string[], program = { isStarted: true, waitsFor: [] as string[] }): AgentRecord {
  const agent = { program, workflowTurn: { number: 1 } } as unknown as AgentRecord;
  return calls.reduce((record, id) => addSessionCall(record, call(id), 'one'), agent);
}

function lose(agent: AgentRecord, found: ReturnType<typeof call>, toldAt?: HistoryPoint): AgentRecord {
  const changing = new AgentLifecycle(agent);
  recordSessionLoss(changing, found, toldAt);
  return changing.agent;
}

describe("a turn's session", () => {
  it('can be replaced for its only call, but not once another has used it', () => {
    expect(findSessionNeed(aTurn(['first']), call('first'))).toMatchObject({ after: undefined });
    expect(findSessionNeed(aTurn(['first', 'second']), call('first'))).toMatchObject({ after: 'second' });
  });

  it("isn't replaced for an action that was waiting when the loss was found", () => {
    const agent = lose(aTurn(['first'], { isStarted: true, waitsFor: ['waiting'] }), call('finder'));

    expect(findSessionNeed(agent, call('waiting'))).toEqual({ is: 'lost' });
    expect(findSessionNeed(agent, call('later'))).toMatchObject({ is: 'session', after: undefined });
  });

  it("isn't replaced after the turn has ended", () => {
    const agent = lose(aTurn(['first'], { isStarted: false, waitsFor: [] }), call('finder'));

    expect(findSessionNeed(agent, call('remaining'))).toMatchObject({ after: 'first' });
  });

  it('stays replaced for a workflow that continues as new', () => {
    const told = lose(aTurn(['first']), call('finder'), at('parent', 10));

    expect(findSessionNeed(told, call('next', at('parent', 5, 'second')))).toMatchObject({ is: 'session' });
  });

  it('is only replaced for a sub-agent once that has been told too', () => {
    const told = lose(aTurn(['first']), call('finder'), at('parent', 10));
    const reopened = addSessionCall(told, call('again'), 'one');
    const untold = call('child', at('child', 20));
    const agent = lose(reopened, untold, at('child', 22));

    expect(findSessionNeed(reopened, untold)).toEqual({ is: 'lost' });
    expect(findSessionNeed(agent, call('next', at('child', 25)))).toMatchObject({ after: 'again' });
  });
});
