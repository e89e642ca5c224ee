/** How much each part measures. */
export const FULL = {
  warmUp: 50,
  latencySamples: 60,
  transactions: 10,
  rounds: 5,
  actionsPerRound: 100,
  parked: 500,
  startUps: 5,
  calls: 15,
  revocations: 20,
  inbox: { few: 10, many: 500, reads: 20, decisions: 50 },
  page: { requests: 10_000, loads: 20, openPages: 100 },
  history: { runs: 50_000, loads: 9 },
  operations: 1_000,
  hooks: { calls: 50, seconds: 20, files: 30_000 },
  mcpCalls: 300,
  load: { callers: 32, rounds: 3, seconds: 4, warmUp: 400, uses: 100_000, waiting: 200 },
};
// To see that it runs; its figures say nothing.
export const QUICK = {
  warmUp: 3,
  latencySamples: 5,
  transactions: 3,
  rounds: 1,
  actionsPerRound: 10,
  parked: 20,
  startUps: 1,
  calls: 1,
  revocations: 1,
  inbox: { few: 3, many: 20, reads: 2, decisions: 5 },
  page: { requests: 100, loads: 2, openPages: 5 },
  history: { runs: 50, loads: 1 },
  operations: 3,
  hooks: { calls: 2, seconds: 1, files: 30 },
  mcpCalls: 5,
  load: { callers: 4, rounds: 1, seconds: 0.3, warmUp: 4, uses: 100, waiting: 5 },
};
export type Size = typeof FULL;
