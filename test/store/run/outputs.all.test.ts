import { expect, it } from 'vitest';
import { digestOf } from '../../../src/contract/canonical.ts';
import { type NewOutput, OutputChecksumMismatch } from '../../../src/store/run/outputs.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';

describeOnEachDatabase('outputs', (fresh) => {
  it('keeps the same content once', async () => {
    const { outputs } = await openFresh(fresh);

    const first = await outputs.saveOutputAsLatest(anOutput({ content: { b: 1, a: [2] } }));
    const again = await outputs.saveOutputAsLatest(
      anOutput({ content: { a: [2], b: 1 }, time: '2026-02-01T00:00:00.000Z' }),
    );

    expect(again).toEqual(first);
    expect(first.checksum).toBe(digestOf({ a: [2], b: 1 }));
    expect(await outputs.list({ run: 'run-1' })).toEqual([first]);
  });

  it('lists an output last that was saved again', async () => {
    const { outputs } = await openFresh(fresh);
    for (const content of ['reject', 'approve', 'reject']) await outputs.saveOutputAsLatest(anOutput({ content }));

    const contents = (await outputs.list({ run: 'run-1' })).map((output) => output.content);

    expect(contents).toEqual(['approve', 'reject']);
  });

  it('lists by stage, in order', async () => {
    const { outputs } = await openFresh(fresh);
    await outputs.saveOutputAsLatest(anOutput({ content: 1 }));
    await outputs.saveOutputAsLatest(anOutput({ content: 2 }));
    await outputs.saveOutputAsLatest(anOutput({ content: 3, stage: 'stages[1]' }));

    const contents = async (query: { stage?: string }) =>
      (await outputs.list({ run: 'run-1', ...query })).map((output) => output.content);

    expect(await contents({})).toEqual([1, 2, 3]);
    expect(await contents({ stage: 'stages[0]' })).toEqual([1, 2]);
  });

  it('rejects content that was changed in the database', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const { outputs } = store;
    await outputs.saveOutputAsLatest(anOutput({ content: 'the real thing' }));

    await database.execute(`update outputs set content = '"another thing"'`);

    await expect(outputs.list({ run: 'run-1' })).rejects.toThrow(OutputChecksumMismatch);
  });

  it('keeps validated artifacts by run', async () => {
    const { outputs } = await openFresh(fresh);
    const digest = digestOf('bytes');
    const artifact = await outputs.saveOutputAsLatest(
      anOutput({ content: { digest, size: 5 }, artifactDigest: digest }),
    );
    const validated = (run: string) => outputs.isArtifactValidated({ run, artifactDigest: digest });
    expect(await validated('run-1')).toBe(false);

    const mark = { run: 'run-1', stage: 'stages[0]', checksums: [artifact.checksum], by: 'check', time: LATER };
    const marked = await outputs.markValidated(mark);
    await outputs.markValidated({ ...mark, by: 'another check' });

    expect(marked).toBe(1);
    expect(await validated('run-1')).toBe(true);
    expect(await validated('run-2')).toBe(false);
    expect(await outputs.list({ run: 'run-1' })).toMatchObject([{ validated: { at: LATER, by: 'check' } }]);
  });

  it('does not accept a validated output for an artifact with another digest', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const { outputs } = store;
    const { checksum } = await outputs.saveOutputAsLatest(
      anOutput({ content: { digest: digestOf('bytes') }, artifactDigest: digestOf('bytes') }),
    );
    await outputs.markValidated({ run: 'run-1', stage: 'stages[0]', checksums: [checksum], by: 'check', time: LATER });

    await database.execute(`update outputs set artifact_digest = '${digestOf('other bytes')}'`);

    expect(await outputs.isArtifactValidated({ run: 'run-1', artifactDigest: digestOf('other bytes') })).toBe(false);
  });
});

const LATER = '2026-01-31T12:05:00.000Z';

function anOutput(overrides: Partial<NewOutput> = {}): NewOutput {
  return {
    run: 'run-1',
    stage: 'stages[0]',
    agent: 'agent-1',
    phase: 'EXECUTE',
    class: 'beta',
    name: 'notes',
    content: 'It went well.',
    time: '2026-01-31T12:00:00.000Z',
    ...overrides,
  };
}
