import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const SOURCE = new URL('../../../src/integrations/adapters/codex/check.ts', import.meta.url).href;

it('keeps no timer running when Codex is missing', async () => {
  const script = `
    const { readHookTrust } = await import('${SOURCE}');
    const trust = await readHookTrust(process.cwd(), 'hook', { PATH: '/nowhere' });
    console.log(JSON.stringify({ trust: trust ?? null, timers: process.getActiveResourcesInfo().filter((name) => name === 'Timeout') }));`;
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--import', 'tsx', '--input-type=module', '--eval', script],
    { cwd: fileURLToPath(new URL('../../../', import.meta.url)) },
  );

  expect(JSON.parse(stdout)).toEqual({ trust: null, timers: [] });
});
