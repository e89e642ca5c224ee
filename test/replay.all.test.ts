import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { expect, inject, it } from 'vitest';
import { replayFiles } from '../src/testing/replay.ts';
import { readHistory } from '../src/testing/saved-workflow.ts';
import { bundleWorkflows, GUARD_MODULE, PREBUILT } from '../src/worker/workflow-bundle.ts';
import { AGENTS_PATH } from './support/recorded/workflow-agents.ts';

const HISTORIES = path.join(import.meta.dirname, 'histories');
const USER_HISTORY = path.join(HISTORIES, 'workflow-agent-calls.1-callEverything.json');
const USER_WORKFLOWS = /-(?:callEverything|readTwice|planTogether)\.json$/;
const files = readdirSync(HISTORIES).map((name) => path.join(HISTORIES, name));

it('replays every history after an operator has turned on encryption and traces', async () => {
  const { resolve } = createRequire(import.meta.url);
  const extended = await bundleWorkflows({
    ...PREBUILT.at(-1),
    workflowInterceptorModules: [GUARD_MODULE, resolve('../src/workflows/shared/trace-headers.cjs')],
  });

  const replayed = await replayFiles(files, extended);

  expect(replayed.map(({ file }) => file)).toEqual(files.filter((file) => !USER_WORKFLOWS.test(file)));
});

// If this fails for the user's history, an upgrade of `mandate/turn` would break users' running workflows.
it("replays the histories of workflow agents, and the user's with the current mandate/turn", async () => {
  const ofAgents = files.filter((file) => path.basename(file).startsWith('workflow-agent-'));

  const replayed = await replayFiles(ofAgents, { codePath: inject('workflowBundle') }, { workflowsPath: AGENTS_PATH });

  expect(replayed.map(({ file }) => file)).toEqual(ofAgents);
});

it("has one command in the user's history for each call of mandate/turn", async () => {
  const { history } = await readHistory(USER_HISTORY);
  const commands = (history.events ?? []).filter((event) =>
    Object.values(event).some((attributes) => Object.hasOwn(attributes ?? {}, 'workflowTaskCompletedEventId')),
  );
  // The last command ends the workflow.
  const sent = commands.slice(0, -1).map(({ startChildWorkflowExecutionInitiatedEventAttributes: child }) => {
    const { type, id = '' } = JSON.parse(Buffer.from(child?.input?.payloads?.[0]?.data ?? []).toString());
    return `${type}${id}`;
  });

  expect(sent.join(' ')).toBe('proposal1 proposal2 proposal3 output confidence error proposal4 finding');
});
