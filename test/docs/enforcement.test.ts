import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { createPlugInHandler } from '../../src/agent-runtime/enforcement/handlers.ts';
import { BUILT_IN } from '../../src/policy/enforcement/handling.ts';
import { BASE_LADDER } from '../../src/policy/enforcement/ladder.ts';
import { EnforcementSettings } from '../../src/policy/enforcement/settings.ts';
import { firstCells, tablesOf } from './tables.ts';

const page = await readFile(new URL('../../docs/reference/enforcement.md', import.meta.url), 'utf8');

function blockIn(language: string, text = page): string {
  return new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 's').exec(text)?.[1] ?? '';
}

it('shows a handler that works as described, day and night', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-handler-'));
  const asked = {
    tool: 'act',
    confidence: 'HIGH',
    intervention: 'BLOCK',
    reason: 'it is new',
    unsupported: [],
  } as const;
  const treatedAt = async (hour: number): Promise<unknown> => {
    const module = path.join(folder, `at-${hour}.mjs`);
    await writeFile(
      module,
      `Date.prototype.getHours = () => ${hour};\n${blockIn('js', page.slice(page.indexOf('## Handlers')))}`,
    );
    return createPlugInHandler({ name: 'office-hours', module })(asked, BASE_LADDER);
  };

  expect(await treatedAt(3)).toMatchObject({
    intervention: 'WARN',
    dispatches: true,
    note: expect.stringContaining('nobody is here'),
  });
  expect(await treatedAt(12)).toMatchObject({
    intervention: 'BLOCK',
    approval: true,
    reason: expect.stringContaining('needs review by the support desk'),
  });
  await rm(folder, { recursive: true });
});

it('shows a valid configuration', () => {
  const [, example = ''] = /```yaml\n(enforcement:\n {2}policy:.*?)```/s.exec(page) ?? [];
  const { enforcement } = parse(example) as { readonly enforcement: unknown };

  expect(EnforcementSettings.parse(enforcement).policy).toMatchObject({ high: 'HOLD', low: 'BLOCK' });
});

it('lists every intervention and every built-in handler', () => {
  const names = [...tablesOf(page).values()].flatMap(firstCells);

  expect(names).toEqual(
    expect.arrayContaining([...BASE_LADDER.rungs.map(({ name }) => name), ...Object.keys(BUILT_IN)]),
  );
});
