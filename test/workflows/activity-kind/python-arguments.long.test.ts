import { randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { hasActivityWorker } from '../../../src/lib/pollers.ts';
import { aDispatch, dispatchApproved } from '../../support/dispatches.ts';
import { startMandate } from '../../support/mandate.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS } from '../../support/python.ts';
import { until } from '../../support/until.ts';
import { fixture } from './team.ts';

const MEMOS = {
  without_default: { type: 'string' },
  // Pydantic's schema for `Optional[str] = None`.
  with_default: { anyOf: [{ type: 'string' }, { type: 'null' }], default: null, title: 'Memo' },
};

it('a default of null keeps the type hints of a Python activity whose last argument is left out', async () => {
  const python = await installPythonPackages(PYTHON_FRAMEWORKS);
  const taskQueue = randomUUID();
  const kinds = Object.entries(MEMOS).map(([name, memo]) => ({
    name,
    activity: 'Charge',
    taskQueue,
    undo: 'yes',
    args: ['price', 'count', 'memo'],
    payload: { properties: { price: {}, count: {}, memo }, required: ['price', 'count'] },
  }));
  const folder = await mkdtemp(path.join(os.tmpdir(), 'python-arguments-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = path.join(folder, 'mandate.json');
  await writeFile(file, JSON.stringify({ kinds }));
  const mandate = await startMandate({ env: { MANDATE_CONFIG: file }, roles: ['worker', 'executor'] });
  onTestFinished(() => mandate.stop());
  const { address, namespace, client } = mandate;
  const worker = execa(python, [fixture('arguments.py'), address, namespace, taskQueue], { reject: false });
  onTestFinished(() => void worker.kill('SIGKILL'));
  await until('the worker', () => hasActivityWorker(client, namespace, taskQueue));
  const charge = async (kind: string) => {
    const action = { kind, target: {}, payload: { price: '10', count: 3 } };
    return (await dispatchApproved(client, aDispatch('', { action }))).result();
  };

  expect(await charge('without_default')).toMatchObject({ receipt: { total: '101010' } });
  expect(await charge('with_default')).toMatchObject({ receipt: { total: '30', memo: null } });
});
