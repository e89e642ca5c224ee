// The tests start a Temporal server and workers, which can take longer than vitest waits by default.
export default { test: { testTimeout: 120_000, hookTimeout: 120_000 } };
