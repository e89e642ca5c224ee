import { Context } from '@temporalio/activity';
import { ScheduleNotFoundError } from '@temporalio/client';
import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import { scheduleId } from '../../../contract/ids.ts';
import type { TurnSetting } from '../../../policy/agent/turn-prompt.ts';
import { SCHEDULED_AT } from '../../../policy/run/run-id.ts';
import { findStageByPath } from '../../../policy/run/stage-paths.ts';
import type { Store } from '../../../store/open.ts';

export async function readTurnSetting({ runId, path }: AgentRunInput, store: Store): Promise<TurnSetting> {
  const run = await store.runs.get(runId);
  const stage = run && findStageByPath(run.request.pipeline, path);
  return {
    nowMs: Date.now(),
    timeZone: (await findScheduleZone(runId)) ?? new Intl.DateTimeFormat().resolvedOptions().timeZone,
    template: stage?.kind === 'agent' ? stage.agent.objective : undefined,
  };
}

async function findScheduleZone(runId: string): Promise<string | undefined> {
  if (!SCHEDULED_AT.test(runId)) return undefined;
  const schedule = Context.current().client.schedule.getHandle(scheduleId(runId.replace(SCHEDULED_AT, '')));
  try {
    return (await schedule.describe()).spec.timezone || 'UTC';
  } catch (error) {
    if (error instanceof ScheduleNotFoundError) return undefined;
    throw error;
  }
}
