import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { createFolder } from '../integrations/coding-judge/project.ts';
import { bundleProgram } from '../support/bundle-program.ts';

const FAILS_ONCE = `it('fails once', () => {
  const isRepeated = fs.existsSync('ran');
  fs.writeFileSync('ran', '');
  expect(isRepeated).toBe(true);
});`;

/** Runs CI's tests in a project that has these files. */
async function runTests(tests: Record<string, string>) {
  const files = Object.entries(tests).map(([name, code]) => [`${name}.test.mjs`, `import fs from 'node:fs';\n${code}`]);
  const config = 'export default { cacheDir: ".cache", test: { globals: true, maxWorkers: 1, isolate: false } };';
  const cwd = createFolder({ ...Object.fromEntries(files), 'vitest.config.mjs': config });
  symlinkSync(new URL('../../node_modules', import.meta.url), join(cwd, 'node_modules'));
  const program = await bundleProgram(new URL('../../scripts/ci/run-tests.ts', import.meta.url));
  return execa(process.execPath, [program], { cwd, reject: false });
}

it('passes with a file that fails once, and names it as flaky', async () => {
  const { exitCode, stdout } = await runTests({ page: FAILS_ONCE });

  expect(stdout).toMatch(/\d s {2}page\.test\.mjs\nFLAKY: page\.test\.mjs/);
  expect(exitCode).toBe(0);
});

it.each([
  ['a file that fails twice', "it('fails', () => expect(1).toBe(2));", 'FAILED: page.test.mjs'],
  [
    'an error outside the tests',
    "it('passes', async () => { Promise.reject(new Error()); await fs.promises.stat('.'); });",
    '1 error',
  ],
])('fails with %s', async (_, page, cause) => {
  expect(await runTests({ page })).toMatchObject({ exitCode: 1, stdout: expect.stringContaining(cause) });
});

it('goes on after a failure of the soak, repeats nothing, and lists ten files', async () => {
  const others = Array.from({ length: 10 }, (_, index) => [`page${index}`, "it('fails', () => expect(1).toBe(2));"]);
  // Vitest starts the largest file first.
  const { exitCode, stdout } = await runTests({ soak: FAILS_ONCE, ...Object.fromEntries(others) });

  expect(stdout).toMatch(/FAILED: soak\.test\.mjs\nfails once\nexpected false to be true/);
  expect(stdout.match(/^FAILED: /gm)).toHaveLength(10);
  expect(stdout).toContain('10 of 11');
  expect(stdout).toMatch(/npx vitest run --mode ci-all(?: \w+\.test\.mjs){11}$/m);
  expect(stdout).not.toContain('Repeating');
  expect(exitCode).toBe(1);
});
