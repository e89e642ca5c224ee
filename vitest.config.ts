import { realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { defineConfig } from 'vitest/config';
import { ONLINE } from './test/support/registries.ts';
import { FileOrder } from './test/support/file-order.ts';
import { CODE_CACHE, LONG_LIVED_V8 } from './test/support/node-options.ts';
import { SlowestFiles } from './test/support/slowest-files.ts';
import { selectTier } from './test/support/tiers.ts';

const ENV = {
  // Reading extra certificates delays the start of each Node process. test/support/registries.ts gives them to installers.
  NODE_EXTRA_CA_CERTS: '',
  TEST_EXTRA_CA_CERTS: ONLINE.NODE_EXTRA_CA_CERTS,
  // Many images set this, and Python would then compile a whole framework at each start.
  PYTHONDONTWRITEBYTECODE: '',
  // To start a program, Linux copies the page tables of the process, and one heap of huge pages keeps them small.
  GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1:glibc.malloc.arena_max=1',
  // On macOS, the temporary folder is behind a link, and programs report the real paths.
  TMPDIR: realpathSync(tmpdir()),
};

// These tiers wait for real coding agents and for large floods.
const SLOW_TIER = { TEST_PATIENCE_SECONDS: '150' };

export default defineConfig(({ mode }) => ({
  test: {
    // Workers have native threads, which forks keep apart. Each waits for a server or a program for half of its time.
    pool: 'forks',
    maxWorkers: 4,
    execArgv: [...LONG_LIVED_V8, '--require', CODE_CACHE],
    reporters: ['default', new SlowestFiles()],
    sequence: { sequencer: FileOrder },
    // To load Temporal and the schemas takes seconds, more than most files need for their tests: a process does it once
    // for all its files. A file leaves behind no workers, no fake clock and no settings.
    isolate: false,
    // The tests of package managers reach the registries with the variables that they inherit.
    env: {
      ...ENV,
      ...(['clients', 'test'].includes(mode) && ONLINE),
      ...(['clients', 'release'].includes(mode) && SLOW_TIER),
    },
    setupFiles: ['test/support/seed-setup.ts', 'test/support/async-stores-setup.ts'],
    // For a machine that is busy with other work; what hangs is found out all the same.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    ...selectTier(mode),
  },
}));
