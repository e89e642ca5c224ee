// Plans that a model wrote while it worked on real MCP servers: Gitea, PostgreSQL and a folder of files. The data is made
// up, and long lists in the reads are cut to their first item.
import { readFileSync } from 'node:fs';
import type { ExactPlan } from '../../src/contract/agent/exact-plan.ts';
import type { KeptRead, ReadChange } from '../../src/contract/agent/kept-reads.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { numberPlanTitle, titlePlan } from '../../src/policy/plan/request.ts';
import type { Store } from '../../src/store/open.ts';
import { aKeptRead, preparePlanWithReads } from './plan-reads.ts';

/**
 * - `triage`: the first plan for a release, after two questions. It only has its shortest reads.
 * - `release`: 13 steps, after that plan was withdrawn in its recheck.
 * - `cleanup`: SQL, after a plan whose third step had an unknown outcome, and turned out to have failed.
 * - `migration`: a revision that changes a few lines of a long file.
 */
export type RecordedName = 'triage' | 'release' | 'cleanup' | 'migration';

interface Recording {
  readonly agent: string;
  readonly plan: ExactPlan;
  readonly reads: readonly Required<Pick<KeptRead, 'tool' | 'input' | 'outcome' | 'text'>>[];
  readonly changes: ReadChange[];
}

export function readRecording(name: RecordedName): Recording {
  return JSON.parse(readFileSync(new URL(`recorded-plans/${name}.json`, import.meta.url), 'utf8')) as Recording;
}

/** Stores the plan's agent and reads, and returns its request. */
export async function prepareRecordedPlan(
  store: Store,
  requestId: string,
  name: RecordedName,
): Promise<ApprovalRequestInput> {
  const { agent, plan, changes, ...recording } = readRecording(name);
  const reads = recording.reads.map(({ tool, input, outcome, text }) => aKeptRead(tool, input, text, { outcome }));
  const request = await preparePlanWithReads(store, requestId, { reads, changes }, plan);
  return { ...request, title: numberPlanTitle(titlePlan(plan.objective), plan.number), actingAgent: agent };
}
