import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { findLastingPort } from '../../src/dev/lasting-port.ts';
import { reserveStablePorts, retryIfPortTaken } from '../../src/dev/stable-ports.ts';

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

it("a new port is below the default ranges of Linux's and macOS's outgoing connections", async () => {
  expect((await reserveStablePorts(folder, ['page'])).page).toBeLessThan(32_768);
});

it('a new port avoids a range that has been widened', async () => {
  expect(await findLastingPort([1_024, 64_000])).toBeGreaterThan(64_000);
});

it('a port is found even if outgoing connections may use all of them', async () => {
  expect(await findLastingPort([1_024, 65_535])).toBeGreaterThan(0);
});

it.each([
  ['EADDRINUSE', 3],
  ['EACCES', 1],
])('a start that keeps failing with %s is tried %i times', async (code, expected) => {
  let attempts = 0;
  const error = new Error("Can't start", { cause: Object.assign(new Error(code), { code }) });

  const starting = retryIfPortTaken(() => {
    attempts++;
    return Promise.reject(error);
  });

  await expect(starting).rejects.toBe(error);
  expect(attempts).toBe(expected);
});
