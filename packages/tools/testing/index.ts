/** Lets a test govern an agent's tools without Mandate's server. The test chooses the verdicts and decides. */
export { startFakeMandate } from './fake-mandate.ts';
export type {
  FakeMandate,
  FakeMandateOptions,
  JudgedCall,
  RecordedCall,
  RecordedStatus,
  Verdict,
  VerdictTerms,
} from './types.ts';
