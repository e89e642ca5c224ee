import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { loadRulesThroughCache, RULES_CACHE } from '../../../src/integrations/hook/cached-rules.ts';
import { until } from '../../support/until.ts';
import { createFolder } from '../coding-judge/project.ts';
import { withVersion } from '../../support/with-version.ts';

it('uses only the entries that the same build has parsed', async () => {
  const project = createFolder({ 'mandate.rules.yaml': withVersion('deny: [make parsed]') });
  const folder = join(createFolder({ 'judge/hook-program.cjs': 'one' }), 'judge');
  const [cache, program] = [join(folder, RULES_CACHE), join(folder, 'hook-program.cjs')];
  const load = async (): Promise<string | undefined> =>
    (await loadRulesThroughCache(project, folder)).rules.lines[0]?.text;
  const uptime = vi.spyOn(process, 'uptime');
  onTestFinished(() => uptime.mockRestore());
  const [startedLater, startedEarlier] = [-60, 3_600];

  uptime.mockReturnValue(startedLater);
  await load();
  writeFileSync(cache, readFileSync(cache, 'utf8').replace('make parsed', 'make cached'));
  expect(await load()).toBe('make cached');

  uptime.mockReturnValue(startedEarlier);
  expect(await load()).toBe('make parsed');
  expect(readFileSync(cache, 'utf8')).toContain('make cached');

  uptime.mockReturnValue(startedLater);
  const installed = statSync(program).ctimeMs;
  await until('another build is installed', async () => {
    writeFileSync(program, 'two');
    return statSync(program).ctimeMs !== installed;
  });
  expect(await load()).toBe('make parsed');
});
