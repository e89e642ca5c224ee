import { expect, it } from 'vitest';
import { markDifferences } from '../../../src/server/approval/changed-text.tsx';

const compare = (was: string, willBe: string) => (markDifferences({ was, willBe }) as string[]).join('');

it('marks only the lines of a file that differ', () => {
  const marked = compare('port: 80\nverify: true\nretries: 3\n', 'port: 80\nretries: 3\n');

  expect(marked).toContain('<del>verify: true</del>');
  expect(marked).not.toMatch(/port|retries/);
});

it("doesn't call two texts equal if a secret is hidden in them", () => {
  const text = 'user: app\npassword: [removed]\n';

  expect(compare(text, text)).toContain('secret');
});
