import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { PYTHON_SOURCE } from '../support/python.ts';
import { runPythonTests } from './support/python-hosts.ts';

function readVersions(file: string | URL, pattern: RegExp): string[] {
  const matches = [...readFileSync(file, 'utf8').matchAll(pattern)];
  return matches.map(([, name, version]) => `${name}==${version}`).sort();
}

const MINIMUMS = readVersions(
  join(PYTHON_SOURCE, 'mandate_tools/_hosts/support.py'),
  /Framework\("([\w-]+)", "\w+", minimum="([\d.]+)"\)/g,
);

/** Releases from the time of the minimums, which set no upper bounds on some dependencies that have changed since. */
const OLD_DEPENDENCIES = ['langgraph==0.2.60', 'openai==1.109.1', 'griffe==1.14.0', 'opentelemetry-api==1.37.0'];

it("states the library's minimum versions in the manual", () => {
  const manual = new URL('../../docs/reference/python.md', import.meta.url);

  expect(MINIMUMS).toHaveLength(4);
  expect(readVersions(manual, /^\| `([\w-]+)` +\| ([\d.]+) /gm)).toEqual(MINIMUMS);
});

it("passes the tests of Python's frameworks with their minimum versions", async () => {
  const frameworks = MINIMUMS.map((each) => each.replace('pydantic-ai', 'pydantic-ai-slim'));

  const report = await runPythonTests('test_hosts.py', [...frameworks, ...OLD_DEPENDENCIES]);

  // The skipped tests use features that these versions don't have.
  expect(report).toMatch(/^Ran \d+ tests.*\n\nOK \(skipped=15\)$/m);
});
