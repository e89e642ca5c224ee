import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readConfig } from '../../src/config/config.ts';
import { loadConfiguredKind } from '../../src/config/kinds.ts';
import { describeLoadedKinds } from '../../src/config/warnings.ts';
import { replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { openStore } from '../../src/store/open.ts';
import { listStartWarnings, watchRulesWarnings } from '../../src/worker/start-warnings.ts';
import { openCli } from '../cli/support/mandate-cli.ts';
import { withVersion } from '../support/with-version.ts';

const CONFIG = `kinds:
  - name: leave
    activity: book
    taskQueue: \${HR_QUEUE}
    args: [days]
rules: { kinds: [leave] }`;

const RULES = 'deny: [{ tool: leave, when: has(input.day) }]';

async function setUp(configText: string, rules: string) {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-warnings-'));
  const writeRules = (text: string) => writeFileSync(join(folder, 'mandate.rules.yaml'), withVersion(text));
  writeFileSync(join(folder, 'mandate.yaml'), configText);
  writeRules(rules);
  const config = readConfig({ MANDATE_CONFIG: join(folder, 'mandate.yaml'), MANDATE_DATA: folder });
  const store = await openStore({ file: join(folder, 'mandate.db') });
  await store.migrate();
  onTestFinished(async () => {
    replaceConfiguredKinds([]);
    await store.close();
    rmSync(folder, { recursive: true });
  });
  const kinds = await Promise.all(config.kinds.map(loadConfiguredKind));
  replaceConfiguredKinds(kinds.map((kind) => ({ ...kind, warnings: ['about the kind'] })));
  return { config, store, writeRules };
}

it.each([
  [
    'a rule for a kind that is not under the rules',
    CONFIG.replace('[leave]', '[]'),
    RULES,
    /leave will be refused.*add leave to rules.kinds/,
  ],
  [
    'an invalid rules file',
    CONFIG,
    'deny: [{ tol: leave }]',
    /^leave will be refused until the rules are fixed: .*tol/,
  ],
])('warns of %s', async (_name, configText, rules, warning) => {
  const { config, store } = await setUp(configText, rules);

  expect((await listStartWarnings(config, store, describeLoadedKinds(config))).at(-1)).toMatch(warning);
});

it('warns once of a mistake that an edit adds to the rules', async () => {
  const { config, store, writeRules } = await setUp(CONFIG, RULES);
  const listNew = watchRulesWarnings(config, store, describeLoadedKinds(config)!);
  expect(await listNew()).toEqual([]);

  writeRules('deny: [{ tool: leaves }]');

  expect(await listNew()).toEqual([expect.stringContaining('did you mean leave?')]);
  expect(await listNew()).toEqual([]);
});

it('lists the warnings of the configuration file, of its kinds and of their rules', async () => {
  const { config, store } = await setUp(CONFIG, RULES);

  const ofSettings = [expect.stringMatching(/^mandate.yaml:4: the variable HR_QUEUE/), 'about the kind'];
  expect(await listStartWarnings(config, store, undefined)).toEqual(ofSettings);
  expect(await listStartWarnings(config, store, describeLoadedKinds(config))).toEqual([
    ...ofSettings,
    expect.stringMatching(/^mandate.rules.yaml:1: .*did you mean input.days\?/),
  ]);
});

it('prints them when a server starts, in the foreground or in the background', async () => {
  const cli = await openCli();
  const env = { MANDATE_CONFIG: join(cli.folder, 'mandate.yaml') };
  writeFileSync(env.MANDATE_CONFIG, CONFIG);
  writeFileSync(join(cli.folder, 'mandate.rules.yaml'), withVersion(RULES));
  const warnings = /Warning: mandate.yaml:4: the variable HR_QUEUE.*\nWarning: .*did you mean input.days\?/;
  const dev = cli.start(['dev'], env);
  onTestFinished(async () => {
    dev.kill('SIGTERM');
    await cli.run(['dev', '--stop']);
    await cli.remove();
  });

  await dev.sees(/Ready\./);
  writeFileSync(join(cli.folder, 'mandate.rules.yaml'), withVersion(`${RULES}\nask: [{ tool: leaves }]`));
  await dev.sees(/did you mean leave\?/);
  dev.kill('SIGTERM');
  expect((await dev.ended()).stderr).toMatch(warnings);

  expect((await cli.start(['dev', '--detach'], env).ended()).stderr).toMatch(warnings);
  // Without the configuration, the fields come from the running server.
  expect((await cli.run(['rules'])).stdout.replaceAll(/\s+/g, ' ')).toContain('did you mean input.days?');
});
