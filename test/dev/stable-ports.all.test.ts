import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { reserveStablePorts } from '../../src/dev/stable-ports.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-ports-'));
});
afterEach(() => rm(folder, { recursive: true }));

it('a data folder has the same ports again, and others in place of those that are taken', async () => {
  const first = await reserveStablePorts(folder, ['temporal', 'page']);
  const again = await reserveStablePorts(folder, ['temporal', 'page']);
  const other = createServer().listen(first.page, '127.0.0.1');
  await once(other, 'listening');
  const beside = await reserveStablePorts(folder, ['temporal', 'page']);
  other.close();

  expect(again).toEqual(first);
  expect(beside.temporal).toBe(first.temporal);
  expect(beside.page).not.toBe(first.page);
});

it('ports that cannot be read are chosen anew', async () => {
  await writeFile(path.join(folder, 'ports.json'), '');

  expect(await reserveStablePorts(folder, ['page'])).toEqual({ page: expect.any(Number) as number });
});
