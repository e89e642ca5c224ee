import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it } from 'vitest';
import { createPersonalToken } from '../../src/activities/approval/decision-proof.ts';
import { createMandate, type Mandate } from '../../src/client.ts';
import { PROTOCOL, PROTOCOL_HEADER } from '../../src/contract/protocol.ts';
import { digestOf } from '../../src/contract/canonical.ts';

// Nothing is sent, because this token cannot sign.
const { schedules, ...methods } = createMandate({ url: 'http://127.0.0.1', token: 'nonsense' });
type Method = (...given: readonly unknown[]) => unknown;
const named = Object.entries({ ...methods, ...schedules } as unknown as Record<string, Method>);

const STREAMS = ['follow', 'ledger'];
const DECISION = { verdict: 'approve', digest: `sha256:${'a'.repeat(64)}` } as const;

describe('a client of the API', () => {
  it.each(named.filter(([name]) => !STREAMS.includes(name)))(
    'rejects invalid arguments of %s',
    async (_name, method) => {
      for (const given of [[], [null, null], ['id', {}]]) {
        const answered = method(...given);
        expect(answered).toBeInstanceOf(Promise);
        await expect(answered).rejects.toBeInstanceOf(Error);
      }
    },
  );

  it('rejects a malformed token and a malformed address', async () => {
    await expect(methods.decide('r1', DECISION)).rejects.toMatchObject({ type: 'InvalidInput' });
    const nowhere: Mandate = createMandate({ url: 'localhost:8320', token: 'nonsense' });
    await expect(nowhere.runs()).rejects.toThrow('url: must be an http:// or https:// address');
  });

  it('names values that JSON would drop from an action before sending it', async () => {
    const action = { kind: 'x', target: {}, payload: { a: 1, note: undefined } } as never;
    const request = { title: 'x', requester: 'gus', approvers: [{ id: 'ana' }], action };

    await expect(methods.ask(request)).rejects.toThrow('action.payload.note: undefined is not JSON data');
    await expect(methods.dispatch({ ...request, draftId: 'x' } as never)).rejects.toThrow('action.payload.note');
  });

  it('continues to wait if an answer of the server breaks off', async () => {
    const action = { kind: 'note', target: {}, payload: {} };
    const result = { requestId: 'r1', status: 'approved', digests: [digestOf(action)] };
    const report = { runId: 'run-1', status: 'completed' };
    const answers: Readonly<Record<string, string>> = {
      '/api/requests': JSON.stringify({ requestId: 'r1', workflowId: 'approval/r1' }),
      '/api/requests/r1/result': JSON.stringify(result),
      '/api/runs/run-1/events': 'data: {"type":"run.ended","position":1}\n\n',
      '/api/runs/run-1/report': JSON.stringify(report),
    };
    const broken = new Set<string>();
    const server = createServer(({ method, url = '' }, response) => {
      response.setHeader(PROTOCOL_HEADER, PROTOCOL);
      if (method === 'POST' || url === '/api/me' || broken.has(url)) return response.end(answers[url]);
      broken.add(url);
      response.writeHead(200, { 'content-length': '1000' });
      return response.write('{', () => response.destroy());
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const remote = createMandate({ url: `http://127.0.0.1:${port}`, token: createPersonalToken().token });

    const asked = await remote.ask({ title: 'x', requester: 'gus', approvers: [{ id: 'ana' }], action });

    expect(await Promise.all([asked.result(), remote.result('run-1')])).toEqual([result, report]);
    server.close();
  });
});
