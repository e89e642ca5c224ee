import path from 'node:path';
import { expect, it } from 'vitest';
import { checkInstallation, packTarball } from './check-installation.ts';
import { followGovernedRunTutorial, listExamplePackages } from './governed-run-tutorial.ts';
import { followPage } from './tutorial.ts';

// It starts two Temporal servers and three workers, one after the other.
const GOVERNED_RUN_MS = 900_000;

const getProject = checkInstallation({
  source: packTarball,
  packages: listExamplePackages(),
  resolutions: [['nodenext', 'nodenext']],
});

it.each(['task', 'coding-agent', 'tools'])('does what docs/start/%s.md shows', async (name) => {
  const installed = path.join(getProject(), 'node_modules', 'mandate');

  const steps = await followPage(
    path.join(installed, 'docs', 'start', `${name}.md`),
    path.join(installed, 'bin', 'mandate.js'),
  );

  expect(steps).toBeGreaterThan(0);
});

it(
  'does what docs/start/governed-run.md shows, and no stray signal opens a gate, with and without proofs',
  async () => {
    const paid = await followGovernedRunTutorial(path.join(getProject(), 'node_modules'));

    expect(paid).toBe('Paid 250 for order-17\nPaid 250 for order-21\n');
  },
  GOVERNED_RUN_MS,
);
