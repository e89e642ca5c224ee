import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { APPROVAL_ANSWER, type HookSession } from '../../../src/integrations/coding-judge/hook/message.ts';
import { addWarning, describeInvalidRules } from '../../../src/integrations/coding-judge/hook/warning.ts';

const SESSION: HookSession = { client: 'claude', session: 's1', turn: 't1' };

it('names only the invalid rules files, each with its first error and the rules that apply instead', () => {
  const valid = { folder: '/blog', loaded: {} };
  const warning = describeInvalidRules([valid, { folder: '/shop', loaded: { faults: 'first\nsecond' } }]);

  expect(warning).toMatch(/^Mandate: your new rules don't apply.*\/shop is invalid\.\nfirst\n.*built-in rules apply/);
  expect(describeInvalidRules([valid])).toBeUndefined();
});

it('warns again only for another turn, subagent or error', () => {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-warning-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const warns = (change: Partial<HookSession>, text = 'Invalid'): boolean =>
    addWarning('', text, { ...SESSION, ...change }, folder) !== '';

  expect([warns({ subagent: 'a1' }), warns({}), warns({ turn: 't2' }), warns({}, 'Other')]).not.toContain(false);
  expect(warns({})).toBe(false);
});

it('keeps the decision of an answer, and adds none', () => {
  const approval: unknown = JSON.parse(addWarning(APPROVAL_ANSWER, 'Invalid', SESSION, undefined));

  expect(approval).toMatchObject({ hookSpecificOutput: { permissionDecision: 'allow' }, systemMessage: 'Invalid' });
  expect(addWarning('', 'Invalid', SESSION, undefined)).toBe('{"systemMessage":"Invalid"}');
});

it.each(['cursor', 'opencode'] as const)('leaves the answer alone for %s, which would misread it', (client) => {
  expect(addWarning('', 'Invalid', { ...SESSION, client }, undefined)).toBe('');
});
