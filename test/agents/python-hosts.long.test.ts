import { expect, it } from 'vitest';
import { GOOGLE_ADK, PYTHON_FRAMEWORKS } from '../support/python.ts';
import { runPythonTests } from './support/python-hosts.ts';

it.for([
  ["Python's frameworks", 'test_hosts.py', PYTHON_FRAMEWORKS],
  ["Google's ADK", 'test_adk.py', GOOGLE_ADK],
] as const)('passes the tests of %s with the copied file', async ([, name, packages]) => {
  expect(await runPythonTests(name, packages)).toMatch(/^Ran \d+ tests.*\n\nOK$/m);
});
