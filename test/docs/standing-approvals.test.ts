import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { StandingApproval, StandingApprovalScope } from '../../src/contract/standing-approval.ts';
import { MAX_STANDING_DAYS } from '../../src/policy/standing-approval/admission.ts';
import { matchesGlob } from '../../src/policy/standing-approval/target-pattern.ts';
import { firstCells, tablesOf } from './tables.ts';

const page = await readFile(new URL('../../docs/reference/standing-approvals.md', import.meta.url), 'utf8');
const tables = tablesOf(page);

it('the page about standing approvals lists every field', () => {
  const { id: _id, scope: _scope, ...others } = StandingApproval.shape;

  expect(firstCells(tables.get('Scope'))).toEqual(Object.keys({ ...StandingApprovalScope.shape, ...others }));
  expect(page).toContain(`at most ${MAX_STANDING_DAYS} days ahead`);
});

it.each([
  ['https://example.com/**', 'https://example.com/a?b', true],
  ['https://example.com/**', 'https://example.com.evil.net/', false],
  ['https://example.com/**', 'https://example.com@evil.net/', false],
  ['https://*.example.com/hooks/*', 'https://eu.example.com/hooks/one', true],
  ['https://*.example.com/hooks/*', 'https://example.com/hooks/one', false],
  ['acme/*', 'acme/site', true],
  ['acme/*', 'acme/site/tree', false],
])('its pattern %s matches %s as described', (pattern, text, isMatch) => {
  expect(page).toContain(`\`${pattern}\``);
  expect(matchesGlob(pattern, text)).toBe(isMatch);
});
