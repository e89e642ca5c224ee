import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Worker } from '@temporalio/worker';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { z } from 'zod';
import type { RunReport } from '../../../src/contract/run/run.ts';
import { defineKind } from '../../../src/kinds/define-kind.ts';
import { startTestMandate, type TestMandate } from '../../../src/testing.ts';
import { listCodeBlocks } from '../../docs/code-blocks.ts';
import { until } from '../../support/until.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const [CLIENT = '', AGENT = '', REVOKE = ''] = listCodeBlocks('README.md', 'ts');
const [, RULES = ''] = listCodeBlocks('README.md', 'yaml');
const KINDS = ['transfer_files', 'revoke_access', 'delete_mailbox'];

/** What the README leaves to its reader. */
const ACTIVITIES = `import { proxyActivities } from '@temporalio/workflow';
const { askModel } = proxyActivities({ startToCloseTimeout: '1 minute' });
`;

let mandate: TestMandate;
let connection: NativeConnection;
let workflowBundle: { code: string };
let effects: string[];

const createKind = (name: string) =>
  defineKind({
    target: z.strictObject({ employee: z.string() }),
    payload: z.strictObject({}),
    undo: name === 'delete_mailbox' ? 'no' : 'yes',
    summarize: () => name,
    async execute() {
      effects.push(name);
      return { happened: {} };
    },
  });

const loadRevoke = compileFunction(REVOKE.replace(/^.*export const kind =/s, 'return'), [
  'defineKind',
  'z',
  'directory',
]);
const revoke = loadRevoke(defineKind, z, { revoke: async () => effects.push('revoke_access') });

beforeAll(async () => {
  mandate = await startTestMandate({
    config: { workflows: [{ name: 'offboard', taskQueue: 'hr' }] },
    kinds: Object.fromEntries(KINDS.map((name) => [name, name === 'revoke_access' ? revoke : createKind(name)])),
    rules: { kinds: KINDS, text: RULES },
    people: ['ana', 'fay', 'gus'],
    timeoutSeconds: 120,
  });
  connection = await NativeConnection.connect({ address: mandate.address });
  const workflowsPath = join(mandate.dataFolder, 'workflows.ts');
  await symlink(join(ROOT, 'node_modules'), join(mandate.dataFolder, 'node_modules'));
  await writeFile(workflowsPath, ACTIVITIES + AGENT.replace('mandate-tools/turn', join(ROOT, 'src/turn.ts')));
  workflowBundle = await bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('ERROR') });
});
beforeEach(() => {
  effects = [];
});
afterAll(async () => {
  await connection.close();
  await mandate.close();
});

/** Runs the README's client, with a model that plans one action of each kind. The employee is also the run's ID. */
async function offboard(employee: string, system: string): Promise<RunReport> {
  const target = { employee };
  const plans = [KINDS.map((kind) => ({ kind, target, payload: kind === 'revoke_access' ? { system } : {} }))];
  const activities = {
    askModel: async () => ({ actions: plans.shift() ?? [], answer: 'The files go first.' }),
  };
  const worker = await Worker.create({ connection, taskQueue: 'hr', workflowBundle, activities });
  const code = CLIENT.replace("'jonas'", `'${employee}'`);
  const runClient = compileFunction(`return (async () => {${code}return report;})();`, ['client', 'sleep']);
  return worker.runUntil<RunReport>(runClient(mandate.client, sleep));
}

it("runs the README's plan in order after one signal", async () => {
  expect(await offboard('jonas', 'Slack')).toMatchObject({ status: 'completed', warnings: [] });
  expect(effects).toEqual(KINDS);
});

it("waits for the rule's approver at the step that needs them", async () => {
  const report = offboard('treasurer', 'Banking');
  await until('the first step', () => effects.length > 0);
  const request = await mandate.getRun('treasurer').waitForRequest({ kind: 'revoke_access' });
  expect(effects).toEqual(['transfer_files']);

  await request.approve('fay');

  expect(await report).toMatchObject({ status: 'completed' });
  expect(effects).toEqual(KINDS);
});
