import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { runScript } from '../support/child-script.ts';

it("runs git where it cannot open Node's null device, as on Windows", async () => {
  // Git cannot read a folder as its configuration either.
  const { stdout, stderr } = await runScript(`
    import { syncBuiltinESMExports } from 'node:module';
    import os from 'node:os';
    Object.defineProperty(os, 'devNull', { value: os.tmpdir() });
    syncBuiltinESMExports();
    const { git } = await import('\${src}git/git.ts');
    console.log(await git(['config', '--list'], { cwd: ${JSON.stringify(tmpdir())}, env: process.env }));`);

  expect(stderr).toBe('');
  expect(stdout).toContain('core.excludesfile=/dev/null');
});
