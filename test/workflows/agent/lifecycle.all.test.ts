import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, type Mandate as Client, type RunReport, type RunRequest } from '../../../src/client.ts';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import { PHASES } from '../../../src/policy/agent/phase.ts';
import { REDACTED } from '../../../src/values/secrets.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { isGone } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

async function finish(request: RunRequest): Promise<RunReport> {
  const { runId } = await client.start(request);
  return client.result(runId);
}

const closing = (
  approval: 'none' | { approvers: { id: string }[]; timeoutSeconds?: number; onTimeout?: 'cancelRun' },
) => ({
  actions: [{ kind: 'ledger_done' as const, approval }],
});

const ANA = closing({ approvers: [{ id: 'ana' }] });

async function requestOf(run: string): Promise<string> {
  return until('a request', async () => (await client.inbox({ run }))[0]?.requestId);
}

async function bodiesOf(run: string, type: string): Promise<Record<string, unknown>[]> {
  const entries = await mandate.store.ledger.listEntries({ run });
  return entries.filter((entry) => entry.type === type).map(({ body }) => body);
}

describe('an agent', () => {
  it('goes through the eight phases in their order', async () => {
    const report = await finish(aRunRequest([anAgentStage()]));

    expect(report).toMatchObject({ status: 'completed', agents: [{ agentId: 'worker-1', status: 'COMPLETED' }] });
    const phases = (await bodiesOf(report.runId, 'phase.entered')).map((body) => body['phase']);
    expect(phases).toEqual(PHASES.filter((phase) => phase !== 'REVOKED'));
  });

  it('fails when its program exits with 1, and says why', async () => {
    const report = await finish(aRunRequest([anAgentStage(['exit:1'])]));

    expect(report.status).toBe('failed');
    expect(report.stages[0]?.error).toMatch(/exited with code 1/);
  });

  it('is found out at PREFLIGHT when its program is missing, before anything runs', async () => {
    const stage = anAgentStage();
    const report = await finish(aRunRequest([{ ...stage, agent: { ...stage.agent, command: ['no-such-program'] } }]));

    expect(report.stages[0]?.error).toMatch(/can't start\. Program: "no-such-program" was not found/);
  });

  it('is told how to make its program executable where only that is missing', async () => {
    const { agent, ...stage } = anAgentStage();
    const [, script = ''] = agent.command ?? [];
    const report = await finish(aRunRequest([{ ...stage, agent: { ...agent, command: [script] } }]));

    expect(report.stages[0]?.error).toContain(`Program: "${script}" is not executable; run: chmod +x ${script}`);
  });

  it.each([
    ['is not executable', '#!/bin/sh\n', 0o600, "is not executable; run: chmod +x 'FILE'"],
    ['has Windows line endings', '#!/bin/sh\r\n', 0o700, 'has Windows line endings, so its interpreter is not found'],
  ])('is told how to correct a script that %s', async (_what, content, mode, message) => {
    const file = path.join(mkdtempSync(path.join(tmpdir(), 'weekly report ')), 'agent.sh');
    writeFileSync(file, content, { mode });
    const { agent, ...stage } = anAgentStage();
    const report = await finish(aRunRequest([{ ...stage, agent: { ...agent, command: [file] } }]));

    expect(report.stages[0]?.error).toContain(
      `The agent can't start. Program: "${file}" ${message.replace('FILE', file)}`,
    );
  });

  it('may propose actions that have a rule, and learns their outcome', async () => {
    const stage = anAgentStage([aProposal(), 'answer', DONE], closing('none'));
    const report = await finish(aRunRequest([stage], { items: ['one'] }));

    expect(report).toMatchObject({ status: 'completed', effects: [{ kind: 'ledger_done', status: 'completed' }] });
    expect(await bodiesOf(report.runId, 'item.opened')).toEqual([{ item: 'one' }]);
    expect(await bodiesOf(report.runId, 'item.closed')).toMatchObject([{ item: 'one' }]);
    const outputs = await mandate.store.outputs.list({ run: report.runId });
    const answer = outputs.find(({ name }) => name === 'answer');
    expect(answer?.content).toMatchObject({ content: { type: 'decision', proposal: 'p1', outcome: 'completed' } });
  });

  it('is warned for a kind that has no rule, and revoked for the second', async () => {
    const twice = [aProposal(), 'answer', aProposal({ id: 'p2' }), 'wait'];
    const report = await finish(aRunRequest([anAgentStage(twice)]));

    expect(report.status).toBe('revoked');
    expect(report.violations).toMatchObject([
      { type: 'FORBIDDEN_ACTION', severity: 'medium', response: 'warn' },
      { type: 'FORBIDDEN_ACTION', severity: 'medium', response: 'revoke' },
    ]);
    expect(report.agents).toMatchObject([{ status: 'REVOKED' }]);
  });

  it('does nothing before people have accepted its plan, where the stage asks them', async () => {
    const plan = { agent: true as const, approval: { approvers: [{ id: 'ana' }] } };
    const stage = anAgentStage({ PLAN: [{ type: 'plan', plan: { steps: ['one'] } }, DONE] }, { plan });
    const { runId } = await client.start(aRunRequest([stage]));

    const requestId = await requestOf(runId);
    const item = await client.request(requestId);
    expect(item.action.payload).toEqual({ plan: { steps: ['one'] } });
    expect(await client.decide(requestId, { by: 'worker-1', verdict: 'approve' })).toMatchObject({
      outcome: 'NotAnApprover',
    });
    await castVote(client, requestId, { by: 'ana', verdict: 'reject', reason: 'too bold' });

    expect((await client.result(runId)).stages[0]?.error).toMatch(
      /The plan from agent worker-1 was not accepted\. Rejected by ana: too bold\.$/,
    );
  });

  it('receives its approved plan, and has its redacted final answer in the result', async () => {
    const plan = { steps: ['Add servers', 'Post the status'] };
    const script = {
      PLAN: ['plan', { type: 'plan', plan }, { ...DONE, summary: 'Planned.' }],
      EXECUTE: ['plan', { ...DONE, summary: `Posted with ghp_${'a1'.repeat(18)}` }],
    };
    const stage = anAgentStage(script, { plan: { agent: true, approval: { approvers: [{ id: 'ana' }] } } });
    const { runId } = await client.start(aRunRequest([stage]));
    const requestId = await until('a request', async () => (await client.inbox({ run: runId }))[0]?.requestId);
    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

    expect((await client.result(runId)).stages).toMatchObject([{ summary: `Posted with ${REDACTED}` }]);
    const outputs = await mandate.store.outputs.list({ run: runId });
    expect(outputs.filter(({ name }) => name === 'plan')).toMatchObject([
      { phase: 'PLAN', content: { content: null } },
      { phase: 'EXECUTE', content: { content: plan } },
    ]);
  });

  it('ignores the answer of another request under the id of its next question', async () => {
    const plan = { agent: true as const, approval: { approvers: [{ id: 'ana' }] } };
    const anew = { type: 'plan', plan: { steps: ['another'] } };
    const script = {
      PLAN: [{ type: 'plan', plan: { steps: ['one'] } }, DONE],
      EXECUTE: [aProposal(), 'answer', anew, DONE],
    };
    const { runId } = await client.start(aRunRequest([anAgentStage(script, { ...ANA, plan })], { items: ['one'] }));
    const first = await requestOf(runId);
    await castVote(client, first, { by: 'ana', verdict: 'approve' });
    const proposed = await until('its proposal', async () =>
      (await client.inbox({ run: runId })).find(({ kind }) => kind === 'ledger_done'),
    );

    const agent = await mandate.store.agents.get(agentWorkflowId(runId, 'work'));
    for (const requestId of [`${first}-2`, agent?.requestId ?? '']) {
      const action = { kind: 'x', target: {}, payload: {} };
      await client.ask({ title: 'x', requester: 'shop', approvers: [{ id: 'eve' }], action }, { requestId });
      await castVote(client, requestId, { by: 'eve', verdict: 'approve' });
    }
    await castVote(client, proposed.requestId, { by: 'ana', verdict: 'approve' });

    const { status, stages } = await client.result(runId);
    expect({ status, error: stages[0]?.error }).toEqual({
      status: 'failed',
      error: expect.stringMatching(
        /The plan from agent worker-1 was not accepted\. The workflow ID .* is used by another workflow/,
      ) as string,
    });
  });

  it('is warned when a declared artifact is absent at PACKAGE', async () => {
    const script = ['file:made.txt', { type: 'output', name: 'made.txt', path: 'made.txt' }, DONE];
    const report = await finish(aRunRequest([anAgentStage(script, { artifacts: ['made.txt', 'missing.txt'] })]));

    expect(report).toMatchObject({ status: 'completed', artifacts: [{ name: 'made.txt' }] });
    expect(report.violations).toMatchObject([{ type: 'MISSING_ARTIFACT', response: 'warn' }]);
  });

  it('fails at VERIFY with the output of a failed check', async () => {
    const verify = [{ name: 'looks-good', command: ['sh', '-c', 'echo not good; exit 3'] }];
    const report = await finish(aRunRequest([anAgentStage([DONE], { verify })]));

    expect(report.stages[0]?.error).toBe('The check "looks-good" failed: exit code 3: not good');
  });

  it('fails at VERIFY if a check needs an output that the agent did not produce', async () => {
    const verify = [{ name: 'exists', command: ['cat', '{{artifacts.made.txt}}'] }];
    const report = await finish(aRunRequest([anAgentStage([DONE], { verify, artifacts: ['made.txt'] })]));

    expect(report.stages[0]?.error).toBe('The check "exists" failed: agent worker-1 did not produce made.txt');
  });

  it("is not told Mandate's own environment", async () => {
    const verify = [{ name: 'env', command: ['sh', '-c', 'env | grep -c MANDATE_ || true'] }];
    const { runId } = await finish(aRunRequest([anAgentStage([DONE], { verify })]));

    expect(await bodiesOf(runId, 'check.ran')).toMatchObject([{ passed: true, detail: '0' }]);
  });
});

describe('ending an agent', () => {
  async function working(): Promise<{ runId: string; pids: number[] }> {
    const { runId } = await client.start(
      aRunRequest([anAgentStage(['wait']), anAgentStage([DONE], { name: 'after' })]),
    );
    const file = path.join(mandate.folder, 'workspaces', runId, 'work', 'pids');
    // The file exists a moment before it has any content.
    const text = await until(
      'the agent to work',
      () => (existsSync(file) ? readFileSync(file, 'utf8') : '') || undefined,
    );
    return { runId, pids: text.split(' ').map(Number) };
  }

  it('by revocation stops its whole process group, and no further stage starts', async () => {
    const { runId, pids } = await working();
    await client.operate(runId, { order: 'revoke', by: 'gus', reason: 'it went astray' });
    const report = await client.result(runId);

    expect(report).toMatchObject({ status: 'revoked', agents: [{ status: 'REVOKED' }] });
    expect(report.stages.map(({ status }) => status)).toEqual(['failed', 'skipped']);
    expect(pids.map(isGone)).toEqual([true, true]);
  });

  it('by revocation needs no machine of the agents', async () => {
    await mandate.rest(['agents']);
    const { runId } = await client.start(aRunRequest([anAgentStage()]));
    await until('the stage', async () => (await client.show(runId)).stages[0]?.status === 'running');
    await client.operate(runId, { order: 'revoke', by: 'gus', reason: 'it went astray' });
    const report = await client.result(runId);
    await mandate.work(['agents']);

    expect(report).toMatchObject({ status: 'revoked', agents: [{ status: 'REVOKED' }] });
    expect(await bodiesOf(runId, 'agent.revoked')).toMatchObject([{ by: 'gus', reason: 'it went astray' }]);
  });

  it('by cancelling the run stops it too, and leaves a report', async () => {
    const { runId, pids } = await working();
    await client.operate(runId, { order: 'cancel', by: 'gus' });
    const report = await client.result(runId);

    expect(report).toMatchObject({ status: 'cancelled', agents: [{ status: 'FAILED' }] });
    expect(pids.map(isGone)).toEqual([true, true]);
  });

  it('withdraws a draft that waits for people', async () => {
    const stage = anAgentStage([aProposal(), 'answer', DONE], closing({ approvers: [{ id: 'ana' }] }));
    const { runId } = await client.start(aRunRequest([stage], { items: ['one'] }));
    const requestId = await requestOf(runId);
    await client.operate(runId, { order: 'cancel', by: 'gus' });
    const report = await client.result(runId);

    expect(report).toMatchObject({ status: 'cancelled', effects: [{ status: 'cancelled' }] });
    expect(report.approvals).toMatchObject([{ requestId, status: 'cancelled' }]);
    expect(await client.decide(requestId, { by: 'ana', verdict: 'approve' })).toMatchObject({
      outcome: 'AlreadyDecided',
    });
  });

  it('by a deadline that cancels the run ends the run as cancelled', async () => {
    const stage = anAgentStage(
      [aProposal(), 'wait'],
      closing({ approvers: [{ id: 'ana' }], timeoutSeconds: 1, onTimeout: 'cancelRun' }),
    );
    const report = await finish(aRunRequest([stage], { items: ['one'] }));

    expect(report).toMatchObject({ status: 'cancelled', effects: [{ status: 'expired' }] });
  });
});
