import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { expect, it } from 'vitest';
import { replayFiles } from '../src/testing/replay.ts';
import { bundleWorkflows } from '../src/worker/workflow-bundle.ts';

const HISTORIES = path.join(import.meta.dirname, 'histories');

it('replays every history after an operator has turned on encryption and traces', async () => {
  const files = readdirSync(HISTORIES).map((name) => path.join(HISTORIES, name));
  const { resolve } = createRequire(import.meta.url);
  const extended = await bundleWorkflows({
    failureConverterPath: resolve('../src/workflows/shared/failure-converter.cjs'),
    workflowInterceptorModules: [resolve('../src/workflows/shared/trace-headers.cjs')],
  });

  expect(await replayFiles(files, extended)).toHaveLength(files.length);
});
