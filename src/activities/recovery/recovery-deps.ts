import type { WorkflowClient } from '@temporalio/client';
import type { LimitTerms } from '../../store/dispatch/permits.ts';
import type { Store } from '../../store/open.ts';
import type { ContinuationStore } from '../run/continuation.ts';
import type { WorkflowBeginning } from './workflow-history.ts';

export interface RecoveryDeps {
  readonly workflows: WorkflowClient;
  readonly store: Pick<Store, 'corrections' | 'requests'> & ContinuationStore;
  readonly limits: LimitTerms;
}

export interface CompletedWorkflow extends WorkflowBeginning {
  readonly workflowId: string;
  readonly result: unknown;
  readonly endedMs: number;
}
