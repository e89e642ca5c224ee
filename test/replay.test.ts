import { createRequire } from 'node:module';
import { readdirSync, readFileSync } from 'node:fs';
import { Worker } from '@temporalio/worker';
import { beforeAll, describe, expect, inject, it } from 'vitest';
import { bundleWorkflows, type WorkflowBundle } from '../src/worker/workflow-bundle.ts';
import { quietRuntime } from './support/open-mandate.ts';
import { PATHS } from './support/recorded/index.ts';

const HISTORIES = new URL('histories/', import.meta.url);
const files = readdirSync(HISTORIES).sort();

beforeAll(quietRuntime);

/** Replays histories against workflow code and returns the errors by file. */
async function replay(
  workflowBundle: WorkflowBundle,
  histories: ReadonlyMap<string, History>,
): Promise<Map<string, Error | undefined>> {
  const given = [...histories].map(([name, history]) => ({ name, history, ...idsOf(history) }));
  const results = new Map<string, Error | undefined>();
  for await (const { runId, error } of Worker.runReplayHistories({ workflowBundle }, given)) {
    results.set(given.find((each) => each.runId === runId)?.name ?? runId, error);
  }
  return results;
}

function read(name: string): History {
  return JSON.parse(readFileSync(new URL(name, HISTORIES), 'utf8')) as History;
}

/** Returns the ids in the first event; workflows derive other ids from them. */
function idsOf({ events: [started] }: History): { workflowId: string; runId: string } {
  const { workflowId, originalExecutionRunId } = started.workflowExecutionStartedEventAttributes;
  return { workflowId, runId: originalExecutionRunId };
}

interface History {
  readonly events: [
    { readonly workflowExecutionStartedEventAttributes: { workflowId: string; originalExecutionRunId: string } },
  ];
}

describe('every path through the workflows', () => {
  let bundle: WorkflowBundle;
  let results: Map<string, Error | undefined>;
  beforeAll(async () => {
    bundle = { codePath: inject('workflowBundle') };
    results = await replay(bundle, new Map(files.map((file) => [file, read(file)])));
  });

  it('is recorded', () => {
    const recorded = new Set(files.map((file) => file.split('.')[0]));
    expect(recorded).toEqual(new Set(Object.keys(PATHS)));
  });

  it.each(files)('is taken again by the code of today: %s', (file) => {
    expect(results.has(file)).toBe(true);
    expect(results.get(file)).toBeUndefined();
  });

  it('is taken again after an operator has turned on encryption and traces', async () => {
    const { resolve } = createRequire(import.meta.url);
    const extended = await bundleWorkflows({
      failureConverterPath: resolve('../src/workflows/shared/failure-converter.cjs'),
      workflowInterceptorModules: [resolve('../src/workflows/shared/trace-headers.cjs')],
    });

    expect(await replay(extended, new Map(files.map((file) => [file, read(file)])))).toEqual(results);
  });

  it('fails to replay if the code has changed its commands', async () => {
    const history = read(files.find((name) => name.startsWith('approval-signalled.')) ?? '');
    const other = JSON.parse(JSON.stringify(history).replace('"name":"judge"', '"name":"judgeLater"')) as History;
    expect(other).not.toEqual(history);

    const found = await replay(bundle, new Map([['other', other]]));

    expect(found.get('other')).toMatchObject({ name: 'DeterminismViolationError' });
  });
});
