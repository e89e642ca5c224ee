import { Hono } from 'hono';
import { expect, it } from 'vitest';
import { createAgentCallHandler } from '../../../src/server/agent-calls.ts';
import { openStore } from '../../../src/store/open.ts';
import { startProxy } from '../../store/lossy-proxy.ts';
import { describeOnPostgresql } from '../../support/databases.ts';

describeOnPostgresql('calls of coding agents', (fresh) => {
  it('are left to the hook while the database is unavailable', async () => {
    const database = await fresh();
    const proxy = await startProxy(database.location);
    const store = await openStore(proxy.location);
    const calls = createAgentCallHandler({ store, hookSecret: 'secret-of-the-hooks' });
    const app = new Hono().post('/', (context) => calls.answerHookRequest(context));
    const headers = { Authorization: 'Bearer secret-of-the-hooks', 'X-Agent-Client': 'claude' };
    const body = JSON.stringify({ session_id: '', cwd: '/', tool_name: 'Bash', tool_input: { command: 'ls' } });
    const call = async (): Promise<number> => (await app.request('/', { method: 'POST', headers, body })).status;
    expect(await call()).toBe(200);

    const closed = proxy.close();
    await database.execute(
      'select pg_terminate_backend(pid) from pg_stat_activity where datname = current_database() and pid <> pg_backend_pid()',
    );
    await closed;

    expect(await call()).toBe(503);
    // Only the first call waits for the database.
    const read = store.agentSessions.getStatus('').catch(() => 'waited for the database');
    expect(await Promise.race([call(), read])).toBe(503);
    await read;
    await store.close();
  });
});
