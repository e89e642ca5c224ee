import { expect, it } from 'vitest';
import { CHECKS, CI_CHECKS, MORE_CI_CHECKS, useFrameworks } from './support/framework-checks.ts';
import { compileAgents, FRAMEWORKS } from './support/frameworks.ts';

const frameworks = useFrameworks();

it('keeps the exact types of the tools of each framework', async () => {
  expect(await compileAgents(frameworks.project())).toBe('');
});

it.for([...FRAMEWORKS.map((each) => [each, CHECKS.get(CI_CHECKS[each]), CI_CHECKS[each]] as const), ...MORE_CI_CHECKS])(
  '%s %s',
  async ([framework, , check], context) => {
    expect.hasAssertions();
    await frameworks.check(framework, check, context);
  },
);
