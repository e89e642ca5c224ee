import { setTimeout as sleep } from 'node:timers/promises';
import { Hono } from 'hono';
import { expect, it } from 'vitest';
import { listenOnPort } from '../../src/server/server.ts';
import { streamJsonLines } from '../../src/server/streams.ts';

it('a list that breaks off is not taken for a whole one', async () => {
  async function* entries(): AsyncGenerator<unknown, void> {
    yield { position: 1 };
    await sleep(50);
    throw new Error('The database is away.');
  }
  const app = new Hono().get('/', (context) => streamJsonLines(context, entries()));
  const server = await listenOnPort(app, '127.0.0.1', 0);
  try {
    const response = await fetch(`http://127.0.0.1:${server.port}/`);

    expect(response.status).toBe(200);
    await expect(response.text()).rejects.toThrow('terminated');
  } finally {
    await server.close();
  }
});
