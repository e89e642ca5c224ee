import { expect, it } from 'vitest';
import { CI_CHECKS, useFrameworks } from './support/framework-checks.ts';
import { compileAgents } from './support/frameworks.ts';

const frameworks = useFrameworks();

it('keeps the exact types of the tools of each framework', async () => {
  expect(await compileAgents(frameworks.project())).toBe('');
});

it.for(CI_CHECKS)('%s %s', async ([framework, , check], context) => {
  expect.hasAssertions();
  await frameworks.check(framework, check, context);
});
