import { execa } from 'execa';
import { expect, it } from 'vitest';
import { ONLINE } from '../../support/registries.ts';
import { startServer } from '../support.ts';

const PROGRAM = `
import { sendOnce } from '${new URL('../../../packages/tools/request.ts', import.meta.url).href}';
setInterval(gc, 100).unref();
const sending = { timeoutMs: 1_500, signal: new AbortController().signal };
await sendOnce({ url: process.argv[1], agentKey: 'key' }, '', '{}', sending).catch(({ cause }) => console.log(cause.name));
`;

it('times out a request that has a signal on Node 20, although garbage is collected while it hangs', async () => {
  const url = await startServer(() => undefined);
  // Only optimized code lets go of a variable that it no longer needs.
  const flags = ['--expose-gc', '--always-turbofan', '--import', 'tsx', '--input-type', 'module'];
  const node = ['--yes', '--package', 'node@20', '--', 'node', ...flags];
  const { stdout } = await execa('npx', [...node, '--eval', PROGRAM, url], { env: ONLINE, timeout: 240_000 });

  expect(stdout).toBe('TimeoutError');
});
