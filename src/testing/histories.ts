import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Client } from '@temporalio/client';
import { formatHistory, type History } from './history-json.ts';

// A run's ID can take 200 of a file name's 255 bytes.
const MAX_TYPE_LENGTH = 40;

/** Writes the histories of workflows and of their children as `NAME.1-governedRun.json` and so on. Returns the files. */
export async function saveHistories(
  client: Client,
  workflowIds: readonly string[],
  folder: string,
  name: string,
): Promise<string[]> {
  await mkdir(folder, { recursive: true });
  const files: string[] = [];
  const pending = new Set(workflowIds);
  for (const workflowId of pending) {
    for (const history of await fetchExecutions(client, workflowId)) {
      const events = history.events ?? [];
      for (const { childWorkflowExecutionStartedEventAttributes: child } of events)
        if (child?.workflowExecution?.workflowId) pending.add(child.workflowExecution.workflowId);
      if (!hasCompletedTask(history)) continue;
      const type = events[0]?.workflowExecutionStartedEventAttributes?.workflowType?.name ?? '';
      const file = path.join(
        folder,
        `${toFileName(name)}.${files.length + 1}-${toFileName(type).slice(0, MAX_TYPE_LENGTH)}.json`,
      );
      await writeFile(file, formatHistory(history));
      files.push(file);
    }
  }
  return files;
}

function toFileName(text: string): string {
  return text.replaceAll(/[^\w.-]/g, '_');
}

/** Returns whether workflow code has run. Before that, a history has nothing to replay. */
export function hasCompletedTask({ events }: History): boolean {
  return events?.some((event) => event.workflowTaskCompletedEventAttributes) === true;
}

/** Returns the history of each execution of a workflow that has continued as new, oldest first. */
async function fetchExecutions(client: Client, workflowId: string, runId?: string): Promise<History[]> {
  const history = await client.workflow.getHandle(workflowId, runId).fetchHistory();
  const earlier = history.events?.[0]?.workflowExecutionStartedEventAttributes?.continuedExecutionRunId;
  return earlier ? [...(await fetchExecutions(client, workflowId, earlier)), history] : [history];
}
