import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createArtifactStore } from '../src/store/artifact-store.ts';
import type { Store } from '../src/store/open.ts';
import { executeAction } from '../test/support/executed-action.ts';
import { aGate, aRunRequest } from '../test/support/pipelines.ts';
import { RunOnStore } from '../test/support/run-on-store.ts';

const ENTRIES_PER_RUN = 16;

/** Adds ended runs, each with an executed action, a workspace, an artifact and about twenty ledger entries. */
export async function fillHistory(store: Store, dataFolder: string, runs: number): Promise<void> {
  const artifacts = createArtifactStore(path.join(dataFolder, 'artifacts'));
  for (let index = 0; index < runs; index += 1) {
    const [run, time] = [`run-${index}`, new Date().toISOString()];
    const onStore = new RunOnStore(store, run);
    await onStore.open(aRunRequest([aGate()]));
    await executeAction(store, { run }, { proposed: time, executed: time, outcome: { receipt: { index } } });
    const file = path.join(dataFolder, 'workspaces', run, 'work', 'result');
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, run.repeat(500));
    const { digest } = await artifacts.storeFile(file);
    const output = { run, stage: 'work', agent: 'packer', phase: 'EXECUTE', class: 'beta', name: 'result' } as const;
    await store.outputs.saveOutputAsLatest({ ...output, content: { digest }, artifactDigest: digest, time });
    const entry = { run, agent: 'packer', type: 'agent.event', time, body: { text: 'word '.repeat(40) } } as const;
    await store.ledger.append(
      Array.from({ length: ENTRIES_PER_RUN }, (_, each) => ({ ...entry, entryId: `${run}/${each}` })),
    );
    await onStore.end({ 'stages[0]': { status: 'completed' } });
  }
}
