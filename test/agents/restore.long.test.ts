import { expect, it } from 'vitest';
import { describeOnPostgresql } from '../support/databases.ts';
import { checkRestore } from './support/restore.ts';

describeOnPostgresql('a framework after a restore', (fresh) => {
  it('does not pay again what it has paid after the backup', async () => {
    await expect(checkRestore(['openai'], fresh, 'database')).resolves.toBeUndefined();
  });
});
