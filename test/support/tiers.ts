// The name of a test file gives its tier, and Vitest's `--mode` selects tiers. CONTRIBUTING.md says what each has.
import { readdirSync, readFileSync } from 'node:fs';
import type { TestUserConfig } from 'vitest/config';
import { GUARANTEES } from './guarantees.ts';

declare module 'vitest' {
  interface ProvidedContext {
    /** Whether one coding agent, framework or screen stands for the others, which `npm run test:release` adds. */
    omitsRepetitions?: boolean;
    /** The files whose cases on one database are left to another run. */
    omittedCases?: { readonly database: 'SQLite' | 'PostgreSQL'; readonly files: readonly string[] };
  }
}

const TESTS = new URL('../', import.meta.url);

const EVERY = 'test/**/*.test.ts';
const ALL = 'test/**/*.all.test.ts';
const LONG = 'test/**/*.long.test.ts';
const RELEASE = 'test/**/*.release.test.ts';
const CLIENTS = 'test/**/*.clients.test.ts';

// These repeat many cases with workers on both databases, and other files of CI cover their subjects on SQLite. So CI runs
// them on PostgreSQL, and `npm run test:release` on SQLite.
const SQLITE_AT_RELEASE = [
  'test/integrations/mcp/restarts.long.test.ts',
  'test/operations/erasure-search.all.test.ts',
  'test/operations/erasure.all.test.ts',
  'test/operations/restrictions.all.test.ts',
  'test/operations/unused-approvals.all.test.ts',
  'test/server/approval/review.all.test.ts',
  'test/server/calls/context.all.test.ts',
  'test/server/calls/gap.all.test.ts',
  'test/server/calls/later.all.test.ts',
  'test/server/calls/repeats.all.test.ts',
  'test/server/calls/restored.all.test.ts',
  'test/server/calls/servers.all.test.ts',
  'test/server/overview/suggestions.all.test.ts',
  'test/server/overview/visit.all.test.ts',
  'test/server/page.all.test.ts',
  'test/server/record/agents.all.test.ts',
  'test/server/record/records.all.test.ts',
  'test/server/rules/rules.all.test.ts',
];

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
        // Each process loads all modules again, and few of these tests wait.
        maxWorkers: 2,
        // Set-ups end in reverse order, so the first one prints the last lines.
        globalSetup: [...toSetup('tier-notice'), ...CORE_SETUP],
        provide: { omittedCases: { database: 'PostgreSQL', files: listCoreFilesOnPostgresql() } },
      };
    case 'all':
      return { include: [EVERY], exclude: [LONG, RELEASE, CLIENTS], globalSetup: ALL_SETUP };
    case 'long':
      return { ...PATIENT, include: [LONG], provide: { omitsRepetitions: true } };
    // CI runs these after `npm test`.
    case 'ci-guarantees':
      return { ...getCiSettings(), include: [...GUARANTEES, ...listRepeatedCoreFiles()], globalSetup: ALL_SETUP };
    case 'ci-rest':
      return { ...getCiSettings(), include: [ALL, LONG], exclude: GUARANTEES, globalSetup: LONG_SETUP };
    case 'ci-all':
      return { ...getCiSettings(), include: [ALL, LONG, ...listRepeatedCoreFiles()], globalSetup: LONG_SETUP };
    case 'release':
      return {
        ...PATIENT,
        include: [RELEASE, ...listFilesWithRepetitions(), ...SQLITE_AT_RELEASE],
        provide: { omittedCases: { database: 'PostgreSQL', files: SQLITE_AT_RELEASE } },
      };
    // Several real coding agents take so much of the machine that further tests would time out beside them.
    case 'clients':
      return { ...PATIENT, include: ['test/agents/**/*.test.ts', CLIENTS], maxWorkers: 2 };
    default:
      return { ...PATIENT, include: [EVERY] };
  }
}

function getCiSettings(): TestUserConfig {
  return {
    // With more, the processor is as busy, and tests miss deadlines of the product.
    maxWorkers: 5,
    provide: {
      omittedCases: { database: 'SQLite', files: [...listCoreFilesOnPostgresql(), ...SQLITE_AT_RELEASE] },
      omitsRepetitions: true,
    },
  };
}

/** Returns the files in which `npm test` may have skipped cases. Some systems refuse the sandbox to an ordinary user. */
function listRepeatedCoreFiles(): string[] {
  return [
    'test/agent-runtime/sandbox.test.ts',
    'test/agent-runtime/sandbox-settings.test.ts',
    ...listCoreFilesOnPostgresql(),
  ];
}

/** Returns whether a file belongs to `npm test`. */
function isCoreFile(file: string): boolean {
  return /(?<!\.(?:all|long|release|clients))\.test\.ts$/.test(file);
}

function listCoreFilesOnPostgresql(): string[] {
  return listFilesWith(/\bdescribeOn(?!Sqlite)/, isCoreFile);
}

/** Leaves out test/agents, which `npm run test:clients` runs with all cases. */
function listFilesWithRepetitions(): string[] {
  return listFilesWith(
    /\/(?:repetitions|support\/selected)\.ts'/,
    (file) => file.endsWith('.test.ts') && !file.startsWith('agents/'),
  );
}

function listFilesWith(text: RegExp, isCandidate: (file: string) => boolean): string[] {
  return readdirSync(TESTS, { recursive: true, encoding: 'utf8' })
    .filter((file) => isCandidate(file) && text.test(readFileSync(new URL(file, TESTS), 'utf8')))
    .map((file) => `test/${file}`);
}
