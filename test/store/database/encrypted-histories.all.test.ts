import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { extract } from 'tar';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { MissingKey } from '../../../packages/tools/shared/encrypted.ts';
import { replayFiles } from '../../../src/testing/replay.ts';
import { bundleWorkflows, PREBUILT } from '../../../src/worker/workflow-bundle.ts';

// The archive has the histories of the two runs in waiting-job.all.test.ts, and the payload key that `mandate start`
// created for them. That key protects nothing else.
describe('the encrypted histories of version 0.10.0', () => {
  let folder: string;
  let files: string[];
  let payloadKeys: string;
  beforeAll(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'mandate-encrypted-'));
    await extract({ file: path.join(import.meta.dirname, 'format-12-histories.tar.gz'), cwd: folder });
    files = (await readdir(folder)).filter((name) => name.endsWith('.json')).map((name) => path.join(folder, name));
    payloadKeys = await readFile(path.join(folder, 'test-only-payload-key.txt'), 'utf8');
  });
  afterAll(() => rm(folder, { recursive: true }));

  it('replay on the workflows of `mandate start`', async () => {
    const replayed = await replayFiles(files, await bundleWorkflows(PREBUILT.at(-1)), { payloadKeys });

    expect(replayed.map(({ file }) => file)).toEqual(files);
    expect(new Set(replayed.map(({ workflowType }) => workflowType))).toEqual(
      new Set(['governedRun', 'agentRun', 'builtInAgent', 'mandateEvent', 'approval', 'action']),
    );
  });

  it("don't replay without their key", async () => {
    await expect(replayFiles(files, { codePath: inject('workflowBundle') })).rejects.toMatchObject({
      errors: files.map(() => ({ cause: expect.any(MissingKey) })),
    });
  });
});
