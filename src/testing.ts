// The export `mandate/testing`, for tests of a team's own pipelines and kinds.
export { replayHistories } from './testing/replay.ts';
export type { ReplayedHistory, ReplayOptions } from './testing/replay.ts';
export { startTestMandate } from './testing/start.ts';
export { DecisionRefusedError } from './testing/decision-refused.ts';
export type {
  RequestFilter,
  TestDecision,
  TestKind,
  TestMandate,
  TestMandateOptions,
  TestNotification,
  TestRequest,
  TestRun,
  TestRunOptions,
  TestStep,
} from './testing/types.ts';
