import { defineConfig } from 'vitest/config';
import type { TestProjectConfiguration } from 'vitest/config';

// No server is needed for these; the second Node version in CI runs them alone.
const UNIT = [
  'test/{config,contract,judge,lib,pipeline,policy,vectors,docs,docker,bench,soak}/**/*.test.ts',
  'test/activities/git/**/*.test.ts',
  'test/activities/kinds/{git,github,publish,social}/**/*.test.ts',
  'test/client/run/schedule-times.test.ts',
  'test/server/sign-in/groups.test.ts',
  'test/operations/keys.test.ts',
  'test/*.test.ts',
];

// What takes long or much of the machine, such as kills, floods and the soak, or needs Dovecot, ntfy or a browser.
const LONG = 'test/**/*.long.test.ts';

// Everything with the real coding agents. CI runs only those of them that are long tests.
const AGENTS = 'test/agents/**/*.test.ts';
const CLIENTS = 'test/**/*.clients.test.ts';

const SERVER_SETUP = ['test/support/temporal-setup.ts', 'test/support/postgres-notice.ts'];
// These may install system packages, which `npm test` never does.
const PROGRAM_SETUP = [
  'test/support/dovecot-notice.ts',
  'test/support/chromium-notice.ts',
  'test/support/ntfy-notice.ts',
  'test/support/shells-notice.ts',
];

// Reading extra certificates delays the start of each Node process, and these tests reach no registry.
const OFFLINE = { NODE_EXTRA_CA_CERTS: '' };

const PATIENT = { globalSetup: [...SERVER_SETUP, ...PROGRAM_SETUP], testTimeout: 900_000, hookTimeout: 900_000 };

// A process loads the libraries anew for each project, so `npm test` runs the unit tests in the project of the others.
const listFastProjects = (isJoined: boolean): TestProjectConfiguration[] => [
  ...(isJoined
    ? []
    : [{ extends: true as const, test: { name: 'unit', include: UNIT, exclude: [LONG], env: OFFLINE } }]),
  {
    extends: true,
    test: {
      name: 'server',
      include: ['test/**/*.test.ts'],
      exclude: [...(isJoined ? [] : UNIT), LONG, CLIENTS],
      globalSetup: SERVER_SETUP,
      env: OFFLINE,
    },
  },
];

export default defineConfig(({ mode }) => ({
  test: {
    // Workers have native threads, which forks keep apart. Each waits for a server or a program for half of its time.
    pool: 'forks',
    maxWorkers: 4,
    // To load Temporal and the schemas takes seconds, more than most files need for their tests: a process does it once
    // for all its files. A file leaves behind no workers, no fake clock and no settings.
    isolate: false,
    // For a machine that is busy with other work; what hangs is found out all the same.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    projects: [
      ...listFastProjects(mode === 'joined'),
      {
        extends: true,
        // Each process that is killed here has loaded everything anew, which a busy machine needs minutes for.
        test: { name: 'long', include: [LONG], exclude: [AGENTS], ...PATIENT },
      },
      // The real coding agents take so much of the machine that the other long tests would time out beside them.
      { extends: true, test: { name: 'agents', include: ['test/agents/*.long.test.ts'], ...PATIENT } },
      {
        extends: true,
        // A project with another number of workers needs its own group.
        test: { name: 'clients', include: [AGENTS], ...PATIENT, maxWorkers: 2, sequence: { groupOrder: 1 } },
      },
    ],
  },
}));
