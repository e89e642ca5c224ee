import { execa } from 'execa';
import { expect, it } from 'vitest';
import { installPythonPackages } from '../support/python.ts';
import { until } from '../support/until.ts';
import { createPythonApplication } from './application.ts';
import {
  checkActivities,
  checkGovern,
  checkInterruptions,
  checkStandaloneActivities,
  checkTemporaryFailures,
} from './checks.ts';
import { Shop } from './shop.ts';

export function checkPythonPlugin(packages: readonly string[], { hasStandaloneActivities = true } = {}): void {
  const shop = new Shop(async () => createPythonApplication(await installPythonPackages(packages)));

  it('refuses bad input, and keeps the types of edited arguments', async () => {
    const { program, folder } = shop.application;
    const { stderr } = await execa(program, ['-m', 'unittest', 'test_plugin'], { cwd: folder, reject: false });

    expect(stderr).toMatch(/^OK\b/m);
  });

  it('edits a parameter of an activity in a thread, whose handle works with the functions of asyncio', async () => {
    const handle = await shop.startWorkflow('combines');
    await until('the first payment', () => shop.paidBy(handle)[0]);
    await shop.approve(handle, { amount: 200 });

    expect(await shop.finish(handle)).toEqual([
      [true, false, '5 to A', '200 to A'],
      ['5', '200'],
    ]);
    expect(await shop.replay(handle)).toEqual(['replayed']);
  });

  checkActivities(shop);
  checkTemporaryFailures(shop);
  if (hasStandaloneActivities) checkStandaloneActivities(shop);
  checkGovern(shop, ['governed', 'governedInThread']);
  checkInterruptions(shop);
}
