import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it } from 'vitest';
import { checkInstallation, packTarball } from './check-installation.ts';
import { followTemporalClientsGuide, listExamplePackages } from './temporal-clients-guide.ts';
import { Reader } from './tutorial.ts';
import { RUNS_REPETITIONS, selectRepetitions } from '../support/repetitions.ts';

// Each test starts several Temporal servers and workers, one after the other.
const TUTORIALS_MS = 900_000;

const getProject = checkInstallation({
  source: packTarball,
  packages: RUNS_REPETITIONS ? listExamplePackages() : [],
  resolutions: [['nodenext', 'nodenext']],
});

it(
  'does what the tutorials with the playground show, one after the other in one home',
  async () => {
    const installed = path.join(getProject(), 'node_modules', 'mandate');
    const reader = await Reader.create(path.join(installed, 'bin', 'mandate.js'));

    for (const name of selectRepetitions(['tools', 'coding-agent', 'task'])) {
      const page = await readFile(path.join(installed, 'docs', 'start', `${name}.md`), 'utf8');
      expect(await reader.follow(page)).toBeGreaterThan(0);
    }
  },
  TUTORIALS_MS,
);

it.runIf(RUNS_REPETITIONS)(
  'does what docs/guides/temporal-clients.md shows, and no stray signal opens a gate, with and without proofs',
  async () => {
    const paid = await followTemporalClientsGuide(path.join(getProject(), 'node_modules'));

    expect(paid).toBe('Paid 250 for order-17\nPaid 250 for order-21\n');
  },
  TUTORIALS_MS,
);

it.runIf(RUNS_REPETITIONS)(
  'creates, plans and runs the job of docs/start/governed-run.md',
  async () => {
    const installed = path.join(getProject(), 'node_modules', 'mandate');
    const reader = await Reader.create(path.join(installed, 'bin', 'mandate.js'));

    await reader.follow(await readFile(path.join(installed, 'docs', 'start', 'governed-run.md'), 'utf8'));

    expect(await reader.run('ls invoices/inbox')).toBe('');
  },
  TUTORIALS_MS,
);

it.runIf(RUNS_REPETITIONS)(
  'installs, starts, tests and type-checks the project of docs/start/workflow.md',
  async () => {
    const installed = path.join(getProject(), 'node_modules', 'mandate');
    const reader = await Reader.create(path.join(installed, 'bin', 'mandate.js'));

    await reader.follow(await readFile(path.join(installed, 'docs', 'start', 'workflow.md'), 'utf8'));

    expect(await reader.run('npm run --silent typecheck')).toBe('');
  },
  TUTORIALS_MS,
);
