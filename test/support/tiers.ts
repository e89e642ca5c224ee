// The name of a test file gives its tier, and Vitest's `--mode` selects tiers. CONTRIBUTING.md says what each has.
import { readdirSync, readFileSync } from 'node:fs';
import type { TestUserConfig } from 'vitest/config';

declare module 'vitest' {
  interface ProvidedContext {
    /** The database whose cases the files of `npm test` leave to another run. */
    omittedDatabase?: 'SQLite' | 'PostgreSQL';
    /** Whether Claude Code stands for all coding agents. */
    hasOneCodingAgent?: boolean;
  }
}

const TESTS = new URL('../', import.meta.url);

const EVERY = 'test/**/*.test.ts';
const ALL = 'test/**/*.all.test.ts';
const LONG = 'test/**/*.long.test.ts';
const RELEASE = 'test/**/*.release.test.ts';
const CLIENTS = 'test/**/*.clients.test.ts';

const toSetup = (...names: string[]): string[] => names.map((name) => `test/support/${name}.ts`);
const CORE_SETUP = toSetup('temporal-setup', 'sandbox-notice');
const ALL_SETUP = [...CORE_SETUP, ...toSetup('postgres-notice', 'programs-notice')];
// These may install system packages, which `npm test` and `npm run test:all` never do.
const LONG_SETUP = [...ALL_SETUP, ...toSetup('dovecot-notice', 'chromium-notice', 'ntfy-notice', 'shells-notice')];

// Outside CI, a test may have to install or compile a program first.
const PATIENT = { globalSetup: LONG_SETUP, testTimeout: 900_000, hookTimeout: 900_000 };

export function selectTier(mode: string): TestUserConfig {
  switch (mode) {
    case 'core':
      return {
        include: [EVERY],
        exclude: [ALL, LONG, RELEASE, CLIENTS],
        // Set-ups end in reverse order, so the first one prints the last lines.
        globalSetup: [...toSetup('tier-notice'), ...CORE_SETUP],
        provide: { omittedDatabase: 'PostgreSQL' },
      };
    case 'all':
      return { include: [EVERY], exclude: [LONG, RELEASE, CLIENTS], globalSetup: ALL_SETUP };
    case 'long':
      return { ...PATIENT, include: [LONG], provide: { hasOneCodingAgent: true } };
    // What CI runs after `npm test`. In one run, other files use the processor while a long test waits for a timer.
    case 'ci':
      return {
        // Some systems refuse the sandbox to an ordinary user, whose `npm test` then skips it.
        include: [ALL, LONG, 'test/agent-runtime/sandbox*.test.ts', ...listCoreFilesOnPostgresql()],
        globalSetup: LONG_SETUP,
        maxWorkers: 5,
        provide: { omittedDatabase: 'SQLite', hasOneCodingAgent: true },
      };
    case 'release':
      return { ...PATIENT, include: [RELEASE] };
    // Several real coding agents take so much of the machine that further tests would time out beside them.
    case 'clients':
      return { ...PATIENT, include: ['test/agents/**/*.test.ts'], maxWorkers: 2 };
    default:
      return { ...PATIENT, include: [EVERY] };
  }
}

/** Returns whether a file belongs to `npm test`. */
export function isCoreFile(file: string): boolean {
  return /(?<!\.(?:all|long|release|clients))\.test\.ts$/.test(file);
}

function listCoreFilesOnPostgresql(): string[] {
  return readdirSync(TESTS, { recursive: true, encoding: 'utf8' })
    .filter((file) => isCoreFile(file) && /\bdescribeOn(?!Sqlite)/.test(readFileSync(new URL(file, TESTS), 'utf8')))
    .map((file) => `test/${file}`);
}
