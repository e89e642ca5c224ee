import { expect, it, onTestFinished } from 'vitest';
import { readPipelineVersion } from '../../src/pipeline/read-version.ts';
import { readSettled } from '../../src/pipeline/settled-files.ts';
import { createPipelineFolder, ERASURE } from '../support/named-pipelines.ts';

async function createFolder() {
  const folder = await createPipelineFolder({ 'erasure.yaml': ERASURE, 'other.yaml': '' });
  onTestFinished(() => folder.remove());
  return folder;
}

it("doesn't replace an invalid file with the last version of another one", async () => {
  const folder = await createFolder();
  const before = await readPipelineVersion(folder.locate('erasure.yaml'), () => [], undefined);

  const version = await readPipelineVersion(folder.locate('other.yaml'), () => [], before);

  expect(before).toHaveProperty('pipeline');
  expect(version).not.toHaveProperty('pipeline');
});

it('discards what it has read of a file that changed during the read', async () => {
  const folder = await createFolder();

  const result = await readSettled(folder.locate('other.yaml'), async () => {
    await folder.write({ 'other.yaml': ERASURE });
    return 'half';
  });

  expect(result).toBeUndefined();
});
