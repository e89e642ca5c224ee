import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { judgeCall } from '../../src/integrations/coding-judge/rule-set.ts';
import { toRuleSet } from '../../src/integrations/hook/team/copy.ts';
import { loadHookRules } from '../../src/integrations/project-rules/hook-rules.ts';
import { toLaptopRules } from '../../src/integrations/project-rules/laptop-rules.ts';
import type { RuleSet } from '../../src/judge/loaded-rules.ts';
import { judgeTool } from '../../src/judge/tool-rules.ts';
import { loadPastRules, loadRulesText } from '../../src/rules/file.ts';
import { createFolder } from '../integrations/coding-judge/project.ts';

const FILE = 'mandate.rules.yaml';
const CONTEXT = { project: '/home/dev/shop', home: '/home/dev', branch: 'wip', isDirty: false };
// The last pattern never matches, which only made a file with a version invalid.
const RULES = "ask: [git push]\nallow: [git push origin dev]\ndeny: [make erase, { read: ~/.npmrc }, 'a && b']\n";
const COMMANDS = ['git push origin dev', 'make erase', 'cat .npmrc', 'ls'];
const RESTRICTED = ['ask', 'deny', 'deny', 'allow'];

function judge(rules: RuleSet, commands = COMMANDS): string[] {
  return commands.map((command) => judgeCall({ tool: 'Bash', input: { command } }, CONTEXT, rules).verdict);
}

it('makes a file without version invalid, with one message that names the fix', () => {
  const loaded = loadRulesText(FILE, 'allow: [{ tool: pay }]');

  expect(loaded.faults).toMatch(
    /^mandate.rules.yaml:1:1: the version is missing; add "version: 2"\. [^\n]*order[^\n]*$/,
  );
  expect(judgeTool({ tool: 'pay', input: {} }, loaded).verdict).toBe('deny');
});

it.each(['', '# later\n'])('needs no version in the empty file %j', (text) => {
  expect(loadRulesText(FILE, text).faults).toBeUndefined();
});

it.each([true, false])('keeps its restrictions and the built-in rules in hooks (data folder: %s)', (hasData) => {
  const project = createFolder({ [FILE]: `mode: shadow\n${RULES}` });

  const { rules, faults } = loadHookRules(project, hasData ? createFolder() : undefined);

  expect(faults).toContain('version');
  expect(rules.isShadow).toBe(false);
  expect(judge(rules, [...COMMANDS, 'rm -rf ~'])).toEqual([...RESTRICTED, 'deny']);
});

it('prefers the last valid version in hooks', () => {
  const [project, data] = [createFolder({ [FILE]: 'version: 2\ndeny: [ls]' }), createFolder()];
  loadHookRules(project, data);
  writeFileSync(join(project, FILE), 'allow: [ls]');

  expect(judge(loadHookRules(project, data).rules, ['ls'])).toEqual(['deny']);
});

it.each<[string, (file: string) => void]>([
  ['malformed', (file) => writeFileSync(file, 'deny: [')],
  ['empty', (file) => writeFileSync(file, '')],
  ['gone', (file) => rmSync(file)],
  ['in UTF-16', (file) => writeFileSync(file, `\uFEFF${RULES}`, 'utf16le')],
  ['invalid with its new version', (file) => writeFileSync(file, `version: 2\n${RULES}`)],
])('keeps the restrictions of a file without version in hooks while it is %s', (_, change) => {
  const [project, data] = [createFolder({ [FILE]: RULES }), createFolder()];
  loadHookRules(project, data);

  change(join(project, FILE));

  expect(judge(loadHookRules(project, data).rules)).toEqual(RESTRICTED);
});

it("only follows the allow rules of a laptop's copy that has a format", () => {
  const { format, ...unversioned } = toLaptopRules(loadPastRules(RULES));

  expect(format).toBe(2);
  expect(judge(toRuleSet(unversioned))).toEqual(RESTRICTED);
  expect(judge(toRuleSet({ ...unversioned, format: 2 }), ['git push origin dev'])).toEqual(['allow']);
});
