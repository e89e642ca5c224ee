import type { RunView } from '../../client.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { totalCostText } from '../../policy/review/phrases.ts';
import { actionStatusText } from '../../policy/dispatch/status-text.ts';
import { formatTable, formatFields } from '../output.ts';
import { formatLocalTime, formatAge, localizeTimes } from '../times.ts';
import { activityText } from './activity-text.ts';
import { appliedPlanLines } from './progress-text.ts';
import { omitPlanSteps } from '../../policy/run/step-text.ts';
import { statusWithWarnings } from '../../policy/run/status-text.ts';

/** Formats a run with its stages, and last the links of its results. */
export function runText(run: RunView): string {
  const { runId, pipeline, status, phase, pause, overdue, startedAt, endedAt, stages, effects, plans = [] } = run;
  const isWaiting = run.isWaiting === true && status === 'running';
  const isIdle = isWaiting && stages.filter((stage) => stage.status === 'running').length === 1;
  const result = statusWithWarnings(status, run.warnings, run.hasFailedAction);
  const waiting = run.waitingForRequests.length > 0 ? 'waiting for a decision' : 'waiting';
  const summary = formatFields([
    ['run', escapeControls(runId)],
    ['title', run.title && escapeControls(run.title)],
    ['pipeline', escapeControls(pipeline)],
    ['objective', run.objective && escapeControls(run.objective)],
    ['status', isWaiting ? waiting : phase === undefined ? result : `${status} (${phase})`],
    ...(run.warnings ?? []).map(({ text }) => ['warning', escapeControls(text)] as const),
    [
      'paused',
      pause && `by ${escapeControls(pause.by)} since ${formatLocalTime(pause.since)}: ${escapeControls(pause.reason)}`,
    ],
    [
      'overdue',
      overdue &&
        `the run is paused until request ${escapeControls(overdue)} is decided with: mandate approve ${escapeControls(overdue)}`,
    ],
    ['started', `${formatLocalTime(startedAt)} (${formatAge(startedAt)} ago)`],
    ['ended', endedAt === undefined ? undefined : formatLocalTime(endedAt)],
    ...run.waitingForRequests.map((id) => ['decide with', `mandate approve ${escapeControls(id)}`] as const),
    ...stages.map((stage) => {
      const activity = stage.status === 'running' && !isIdle ? run.activity?.[stage.name] : undefined;
      const text = activity && `${stage.name}: ${activityText({ ...stage, activity })}`;
      return ['working', text && escapeControls(text)] as const;
    }),
    ['cost', totalCostText(Object.values(run.activity ?? {}))],
    ...Object.entries(run.undelivered ?? {}).map(
      ([id, text]) => ['not notified', `${escapeControls(id)}: ${escapeControls(text)}`] as const,
    ),
    ...[...new Set(effects.map(({ deferred }) => deferred?.reason))].map(
      (reason) => ['delayed', reason && escapeControls(localizeTimes(reason))] as const,
    ),
    ...omitPlanSteps(effects, plans).map(
      (effect) =>
        [
          'action',
          `${escapeControls(effect.title ?? effect.kind)}: ${actionStatusText(effect.status, effect)} (mandate show ${effect.draftId})`,
        ] as const,
    ),
  ]);
  const rows = stages.map(({ name, kind, status: stageStatus, note = '', error = note }) => [
    name,
    kind,
    isIdle && stageStatus === 'running' ? 'waiting' : stageStatus,
    error,
  ]);
  const links = effects.flatMap(({ kind, title = kind, receipt: { url } = {} }) =>
    typeof url === 'string' ? [escapeControls(`${title}: ${url}`)] : [],
  );
  const table = formatTable(['stage', 'kind', 'status', 'message'], rows, 'no stages');
  const steps = plans.map((plan) => appliedPlanLines(plan).join('\n'));
  return [summary, ...steps, table, links.join('\n')].filter(Boolean).join('\n\n');
}
