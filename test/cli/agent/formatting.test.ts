import { check } from 'prettier';
import { expect, it } from 'vitest';
import { listHookFiles } from '../../../src/cli/agent/setup/client-settings.ts';
import { createDefaultRulesText, planDefaultRules } from '../../../src/cli/agent/setup/default-rules.ts';
import { addAllowLine } from '../../../src/cli/mcp/reversible.ts';
import { writeEntry } from '../../../src/cli/mcp/settings-file.ts';
import { SCHEMA_COMMENT, SCHEMA_FILE } from '../../../src/cli/rules/schema-file.ts';
import { createFolder } from '../../integrations/coding-judge/project.ts';

it.each([false, true])(
  "writes the first rules file in Prettier's default style, with shadow mode %s",
  async (isShadow) => {
    expect(await check(createDefaultRulesText(isShadow), { parser: 'yaml' })).toBe(true);
  },
);

it('names the schema in the first rules file only if the project has it', () => {
  expect(planDefaultRules(createFolder(), false)[0]?.after).not.toContain(SCHEMA_FILE);
  expect(planDefaultRules(createFolder({ [SCHEMA_FILE]: '{}' }), false)[0]?.after).toContain(SCHEMA_COMMENT);
});

it.each([undefined, '{\n  "permissions": { "allow": ["Bash(ls)", "Read"] }\n}\n', '{\n  "tools": ["a"]\n}\n'])(
  "adds a team's hooks to %j in that style",
  async (before) => {
    const folder = createFolder();
    const folders = { project: createFolder(), home: folder, dataFolder: folder, isShared: true };

    for (const client of ['claude', 'gemini'] as const) {
      const [, shared] = listHookFiles(client, folders);
      expect(await check(shared?.addHook(before) ?? 'missing', { parser: 'json' })).toBe(true);
    }
  },
);

it.each([4, 45, 46, 47, 48, 49])('wraps a server whose name has %i letters in that style', async (length) => {
  const place = { file: '.mcp.json', field: 'mcpServers' };
  const before = '{\n  "mcpServers": {\n    "a": { "command": "a" }\n  }\n}\n';
  const args = ['mcp', '--for', 'a'.repeat(length)];

  expect(await check(writeEntry(place, before, 'a', { command: 'mandate', args }), { parser: 'json' })).toBe(true);
  expect(await check(writeEntry(place, before, 'a', { args, command: 'mandate' }), { parser: 'json' })).toBe(true);
});

it.each(['a/b', `${'bank/pay|'.repeat(12)}bank/note`])('allows %s in that style', async (tool) => {
  expect(
    await check(addAllowLine(createDefaultRulesText(false), { tool, irreversible: false }), { parser: 'yaml' }),
  ).toBe(true);
});
