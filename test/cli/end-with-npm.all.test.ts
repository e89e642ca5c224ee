import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from 'vitest';

const MODULE = new URL('../../src/cli/setup/end-with-npm.ts', import.meta.url).href;

it('ends a server whose npx was killed', async () => {
  const server = `import { exitWhenNpmEnds } from ${JSON.stringify(MODULE)};
    process.on('SIGTERM', () => { console.log('ended'); process.exit(); });
    exitWhenNpmEnds({ npm_command: 'exec' });
    setInterval(() => undefined, 1_000);
    console.log('up');`;
  // As npx does: a shell between, which waits for the server and passes no signal on.
  const shell = spawn(
    'sh',
    ['-c', '"$@"; exit', 'sh', process.execPath, '--import', 'tsx', '--input-type=module', '-e', server],
    {
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  const [up] = (await once(shell.stdout, 'data')) as [Buffer];
  shell.kill();

  const [ended] = (await once(shell.stdout, 'data')) as [Buffer];

  expect(String(up)).toBe('up\n');
  expect(String(ended)).toBe('ended\n');
});
