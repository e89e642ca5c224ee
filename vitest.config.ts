import { realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

// The name of a file gives its tier. A file without one of these suffixes is in `npm test`.
// What `npm run test:all` adds: the further tests with servers and processes.
const ALL = 'test/**/*.all.test.ts';
// What takes long or much of the machine, such as kills, floods and the soak, or needs Dovecot, ntfy or a browser.
const LONG = 'test/**/*.long.test.ts';
const CLIENTS = 'test/**/*.clients.test.ts';

// Everything with the real coding agents. CI runs only those of them that are long tests.
const AGENTS = 'test/agents/**/*.test.ts';

const COMMON_SETUP = ['test/support/temporal-setup.ts', 'test/support/sandbox-notice.ts'];
const SERVER_SETUP = [...COMMON_SETUP, 'test/support/postgres-notice.ts', 'test/support/programs-notice.ts'];
// These may install system packages, which `npm test` and `npm run test:all` never do.
const PROGRAM_SETUP = [
  'test/support/dovecot-notice.ts',
  'test/support/chromium-notice.ts',
  'test/support/ntfy-notice.ts',
  'test/support/shells-notice.ts',
];

// Reading extra certificates delays the start of each Node process. test/support/registries.ts gives them to installers.
const OFFLINE = { NODE_EXTRA_CA_CERTS: '', TEST_EXTRA_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'] ?? '' };

const PATIENT = { globalSetup: [...SERVER_SETUP, ...PROGRAM_SETUP], testTimeout: 900_000, hookTimeout: 900_000 };

// `npm test` narrows the project of `npm run test:all`, because a second project would load the libraries again.
const CORE = {
  exclude: [ALL, LONG, CLIENTS],
  // Set-ups end in reverse order, so the first one prints the last lines.
  globalSetup: ['test/support/tier-notice.ts', ...COMMON_SETUP],
  provide: { isSqliteOnly: true },
};

// These files are small, but take minutes. Vitest starts large files first, so they would run alone at the end.
const SLOW = /\/(?:soak|install|set-back|restarts|versions|situations|whole-task)\.long\.test\.ts$/;

class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (SLOW.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}

export default defineConfig(({ mode }) => ({
  test: {
    // Workers have native threads, which forks keep apart. Each waits for a server or a program for half of its time.
    pool: 'forks',
    maxWorkers: 4,
    sequence: { sequencer: SlowFirst },
    // To load Temporal and the schemas takes seconds, more than most files need for their tests: a process does it once
    // for all its files. A file leaves behind no workers, no fake clock and no settings.
    isolate: false,
    // On macOS, the temporary folder is behind a link, and programs report the real paths.
    env: { ...OFFLINE, TMPDIR: realpathSync(tmpdir()) },
    setupFiles: ['test/support/seed-setup.ts'],
    // For a machine that is busy with other work; what hangs is found out all the same.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    projects: [
      {
        extends: true,
        test: {
          name: 'main',
          include: ['test/**/*.test.ts'],
          ...(mode === 'core' ? CORE : { exclude: [LONG, CLIENTS], globalSetup: SERVER_SETUP }),
        },
      },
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
