import { expect, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { startCutProxy } from '../support/cut-proxy.ts';
import { describeOnPostgresql } from '../support/databases.ts';
import { startMandate } from '../support/mandate.ts';

describeOnPostgresql('a client whose workers have lost their database', (fresh) => {
  it('is told that the database is unavailable', async () => {
    const { location } = await fresh({ isEmpty: true });
    if (!('url' in location)) throw new Error('PostgreSQL has a URL.');
    const url = new URL(location.url);
    const proxy = await startCutProxy(`${url.hostname}:${url.port || '5432'}`);
    url.host = proxy.address;
    const there = await startMandate({ roles: ['worker'], env: { DATABASE_URL: url.href } });
    const mandate = createMandate(there.client);

    expect(await mandate.inbox()).toEqual([]);
    proxy.cut();
    const told = {
      type: 'Unavailable',
      message: expect.stringMatching(
        /^The workers cannot reach the database\. PostgreSQL at .* isn't responding/,
      ) as string,
    };
    expect(await Promise.allSettled([mandate.inbox(), mandate.show('any')])).toMatchObject([
      { reason: told },
      { reason: told },
    ]);
    proxy.mend();

    expect(await mandate.inbox()).toEqual([]);
    await there.stop();
    await proxy.close();
  });
});
