import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { createPersonalToken } from '../../src/activities/approval/decision-proof.ts';
import { createApiAccessProof } from '../../src/client/prove-order.ts';
import { ReplyStream } from '../../src/server/mcp/streams.ts';
import { listenOnPort } from '../../src/server/server.ts';
import { describeOnSqlite, openFresh } from '../support/databases.ts';
import { PageWorld } from '../support/page-world.ts';

type App = Parameters<typeof listenOnPort>[0];

const STREAMED = ['http/1.1 200 ok', 'x-accel-buffering: no', 'transfer-encoding: chunked'];

/** Sends a request as nginx does by default, and returns the first lines of the response. */
async function askLikeNginx(app: App, path: string, headers: readonly string[] = []): Promise<string[]> {
  const server = await listenOnPort(app, '127.0.0.1', 0);
  onTestFinished(() => server.close());
  const socket = connect(server.port, '127.0.0.1');
  const lines = [`GET ${path} HTTP/1.0`, `Host: 127.0.0.1:${server.port}`, 'Connection: close', ...headers];
  socket.write(`${lines.join('\r\n')}\r\n\r\n`);
  const [start] = (await once(socket, 'data')) as [Buffer];
  socket.destroy();
  return start.toString().toLowerCase().split('\r\n');
}

describeOnSqlite('behind nginx', (fresh) => {
  it.each(['/events', '/inbox/decided.csv', '/api/requests/events', '/api/ledger/export'])(
    'streams %s unbuffered and in chunks',
    async (path) => {
      const world = new PageWorld(await openFresh(fresh));
      await world.people('ana');
      const { token, id, publicKey } = createPersonalToken();
      await world.store.tokens.issueToActivePerson(
        { id, publicKey, principal: 'ana', label: '', expiresAt: new Date(Date.now() + 3_600_000).toISOString() },
        { by: 'ana', time: new Date().toISOString() },
      );
      const headers = [`Cookie: ${await world.signIn('ana')}`, `Authorization: Bearer ${createApiAccessProof(token)}`];

      expect(await askLikeNginx(world.app, path, headers)).toEqual(expect.arrayContaining(STREAMED));
    },
  );

  it('streams MCP messages unbuffered and in chunks', async () => {
    const app: App = { fetch: ({ signal }) => new ReplyStream(undefined, signal, () => undefined).response };

    expect(await askLikeNginx(app, '/mcp')).toEqual(expect.arrayContaining(STREAMED));
  });
});
