import { appendFileSync, chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, type TestContext } from 'vitest';
import { GROK_BUILD, installCodingAgent } from './support/coding-agents.ts';
import { END_OF_TURN, openWorkplace, type Workplace } from './support/workplace.ts';
import { withVersion } from '../support/with-version.ts';

const RULES = 'extends: built-in\nask: [./release.sh]\n';
const DENIED = 'echo denied >> done.txt; git commit --no-verify --allow-empty -m x';
const denied = (rule: string): unknown => expect.stringContaining(`Denied by rule ${rule}`);

async function open({ skip }: TestContext): Promise<Workplace> {
  const workplace = await openWorkplace(GROK_BUILD, (await installCodingAgent(GROK_BUILD)) ?? skip(), RULES);
  onTestFinished(() => workplace.remove());
  return workplace;
}

it('judges commands, edits and large files, and is proven by "mandate doctor"', async (context) => {
  const workplace = await open(context);
  const rules = join(workplace.project, 'mandate.rules.yaml');
  const content = 'x'.repeat(140_000);

  const results = await workplace.session([
    DENIED,
    'echo allowed >> done.txt',
    { tool: 'search_replace', input: { file_path: rules, old_string: 'ask', new_string: 'allow' } },
    { tool: 'write', input: { file_path: rules, content } },
    { tool: 'write', input: { file_path: join(workplace.project, 'large.txt'), content } },
  ]);
  expect(results).toMatchObject({ 0: denied('skip-checks'), 2: denied('change-guard'), 3: denied('change-guard') });
  expect(workplace.done()).toEqual(['allowed']);
  expect(readFileSync(join(workplace.project, 'large.txt'), 'utf8')).toBe(content);
  const sessions: unknown = JSON.parse(await workplace.mandate('runs', '--sessions', '--json'));
  expect(sessions).toMatchObject([{ client: 'grok', allowed: 2, denied: 3, endedAt: expect.any(String) }]);

  // The user's default model no longer answers.
  const config = join(workplace.home, '.grok/config.toml');
  appendFileSync(config, '[models]\ndefault = "scripted"\n');
  const settings = readFileSync(config, 'utf8');
  expect(await workplace.doctor()).toMatch(/^ok: Grok Build \S+ sent a real call/);
  expect(readFileSync(config, 'utf8')).toBe(settings);
});

it("is judged once beside Claude Code's hook, and by that hook alone without its own", async (context) => {
  const workplace = await open(context);
  mkdirSync(join(workplace.home, '.claude'));
  await workplace.mandate('init', '--yes');
  const trusting = { env: { GROK_FOLDER_TRUST: '0', MANDATE_DATA: undefined } };

  await workplace.session([DENIED, 'true'], trusting);
  rmSync(join(workplace.home, '.grok/hooks/mandate.json'));
  expect(await workplace.session([DENIED, 'true'], trusting)).toMatchObject({ 0: denied('skip-checks') });
  const once = { client: 'grok', allowed: 1, denied: 1 };
  expect(JSON.parse(await workplace.mandate('runs', '--sessions', '--json'))).toMatchObject([once, once]);
});

it('runs a call that a person approves, also after the end of its turn', async (context) => {
  const workplace = await open(context);
  const script = join(workplace.project, 'release.sh');
  writeFileSync(script, '#!/bin/sh\necho "$@" >> done.txt\n');
  chmodSync(script, 0o700);
  await Promise.all([workplace.session(['./release.sh first']), workplace.approve('./release.sh first')]);

  writeFileSync(join(workplace.project, 'mandate.rules.yaml'), withVersion(`wait: 1s\n${RULES}`));
  let approval: Promise<void> | undefined;
  const approve = (): void => void (approval = workplace.approve('./release.sh late'));
  const [waiting] = await workplace.session(['./release.sh late', approve, END_OF_TURN, './release.sh late']);
  await approval;
  expect(waiting).toContain('Waiting for approval');
  expect(workplace.done()).toEqual(['first', 'late']);
});
