import { expect, it } from 'vitest';
import { OutageError } from '../../../packages/tools/outage.ts';

it.each([
  ['http://127.0.0.1:1', true],
  ['http://[::1]:1', true],
  ['https://mandate.example.org', false],
])('suggests "mandate dev" only for a local server: %s', (url, isLocal) => {
  const { advice } = new OutageError(url, new Error('refused'));

  expect(advice).toContain('MANDATE_URL');
  expect(advice.includes('mandate dev')).toBe(isLocal);
});
