import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { summaryText } from '../../../src/cli/run/report-text.ts';
import { prune } from '../../../src/worker/retention/prune.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { scale, tool } from '../../workflows/workflow-agent/model.ts';
import { ANA, Run, World } from '../../workflows/workflow-agent/world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

function stage(name: string) {
  return { kind: 'agent' as const, name, agent: { id: 'oncall', workflow: 'oncall', objective: 'Book a seat.' } };
}

async function finish(...results: unknown[]) {
  const run = await world.start({ request: aRunRequest(results.map((_, index) => stage(`step${index}`))) });
  for (const result of results) (await run.next()).finish(result);
  return world.client.result(run.id);
}

describe.concurrent("an agent's result", () => {
  it('reaches the caller redacted, and stays out of the ledger', async () => {
    const report = await finish({ seat: 'by the window', password: 'hunter2hunter2' }, false, null);

    expect(report.stages.map(({ result }) => result)).toEqual([
      { seat: 'by the window', password: '[removed]' },
      false,
      undefined,
    ]);
    expect(summaryText(report)).toContain('by the window');
    expect((await world.client.report(report.runId)).stages).toEqual(report.stages);
    expect(JSON.stringify(await world.mandate.store.ledger.listEntries({ run: report.runId }))).not.toContain(
      'the window',
    );
  });

  it("is whole, or can be fetched if it doesn't fit", async () => {
    const text = '座席 '.repeat(50_000);
    const { runId, stages } = await finish(text, text, 'Done.');

    expect(stages.map(({ result }) => result === text)).toEqual([true, false, false]);
    expect(stages[0]?.summary?.at(-1)).toBe('…');
    expect(stages[1]?.resultOmitted).toEqual({ code: 'too_large', text: expect.stringContaining('--result step1') });
    expect(stages[2]?.result).toBe('Done.');
    expect(await world.client.stageResult(runId, 'step1')).toEqual({ result: text });
  });

  it("is omitted if it was changed in the database, and doesn't keep the run from ending", async () => {
    const run = await world.start({ request: aRunRequest([stage('work'), aGate()]) });
    (await run.next()).finish({ seat: '12A' });
    await run.request();
    await world.mandate.store.outputs.injectOutputCorruption({ run: run.id, stage: 'work' });
    await run.decide('approve');

    expect((await world.client.result(run.id)).stages[0]?.resultOmitted?.code).toBe('damaged');
  });

  it('is dropped if its round was sent back', async () => {
    const run = await world.start({ approval: ANA, agent: { budget: { maxRounds: 2 } } });
    (await (await run.next()).step(tool('output', 'result', 'outdated'))).call(scale());
    await run.decide('reject', { reason: 'Request changes: do nothing' });
    (await run.nextInTurn(2)).finish(null);

    expect((await world.client.result(run.id)).stages[0]).not.toHaveProperty('result');
  });

  it('is copied to a continued run, unless its stage starts again', async () => {
    const { runId: of } = await finish({ seat: '12A' }, { meal: 'fish' });
    const { runId } = await world.client.start({ of, from: 'step1', requester: 'gus' });
    (await new Run(world, runId).next()).finish(null);
    const { stages } = await world.client.result(runId);

    expect(stages.map(({ result, resultOmitted }) => result ?? resultOmitted)).toEqual([{ seat: '12A' }, undefined]);
  });
});

it('retention erases a result, and the ledger still verifies', async () => {
  const { runId } = await finish({ seat: '12A' });
  const settings = { dataFolder: world.folder, retention: { content: 1 } };
  await prune(world.mandate.store, settings, {
    parts: ['rows'],
    by: 'olga',
    isDryRun: false,
    nowMs: Date.now() + 60_000,
  });
  const [erased] = (await world.client.report(runId)).stages;

  expect(erased).not.toHaveProperty('result');
  expect(erased?.resultOmitted?.code).toBe('erased');
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});
