import { expect, it } from 'vitest';
import { describeOnEachDatabase } from '../support/databases.ts';
import { FRAMEWORKS } from './support/frameworks.ts';
import { checkRestore } from './support/restore.ts';

describeOnEachDatabase('all frameworks after a restore', (fresh) => {
  it.each(['database', 'data folder'] as const)('pay once although the %s was lost after the payment', async (loss) => {
    await expect(checkRestore(FRAMEWORKS, fresh, loss)).resolves.toBeUndefined();
  });
});
