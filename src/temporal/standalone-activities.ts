import type { Connection } from '@temporalio/client';
import { GRPC, getGrpcCode, isTemporalUnavailable } from '../lib/grpc-status.ts';

/** The setting that a self-hosted server needs for standalone activities. Temporal Cloud needs none. */
export const STANDALONE_ACTIVITIES_SETTING = 'activity.enableStandalone: true';

/** Throws if the server cannot be reached. */
export async function supportsStandaloneActivities(
  { workflowService }: Pick<Connection, 'workflowService'>,
  namespace: string,
): Promise<boolean> {
  try {
    await workflowService.describeActivityExecution({ namespace, activityId: 'none' });
    return true;
  } catch (error) {
    if (isTemporalUnavailable(error)) throw error;
    // A server with standalone activities answers with another error, such as an unknown id.
    return getGrpcCode(error) !== GRPC.UNIMPLEMENTED;
  }
}
