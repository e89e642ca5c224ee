import { hasOneAgent } from '../../display/run/stage-standing.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { errorColors as colors } from '../output.ts';
import { formatDuration } from '../times.ts';
import { activityText } from './activity-text.ts';
import type { LiveRun, LiveStage, ShownWait } from './live-run.ts';

/** Formats a run with a line for each stage and each reason for waiting, on at most `height` lines. */
export function runTreeLines(run: LiveRun, nowMs: number, height: number): string[] {
  const { startedAt, pipeline, pausedBy, stages, waits } = run;
  if (startedAt === '') return [];
  const isSimple = hasOneAgent(run);
  const lines = [...stages].sort(compareStagePaths).flatMap((stage) => {
    const indent = isSimple ? '' : '  '.repeat(stage.path.split('.').length);
    const its = stage.status === 'running' ? waits.filter((wait) => wait.stage === stage.name) : [];
    const step = run.steps.findLast(({ plan }) => plan.stage === stage.name)?.runningAs;
    const work = step === undefined ? activityText(stage.activity) : `${step}: running`;
    const doing = stage.status === 'running' && its.length === 0 ? escapeControls(work) : '';
    return [
      ...(isSimple ? [] : [{ text: `${indent}${stageLine(stage, nowMs)}`, isQuiet: stage.status !== 'running' }]),
      ...(doing === '' ? [] : [{ text: `${indent}  ${colors.dim(doing)}`, isQuiet: false }]),
      ...its.map((wait) => ({ text: `${indent}  ${waitLine(wait, nowMs)}`, isQuiet: false })),
    ];
  });
  const paused = pausedBy === undefined ? '' : colors.yellow(`  paused by ${escapeControls(pausedBy)}`);
  const others = waits.filter(
    ({ stage }) => !stages.some(({ name, status }) => name === stage && status === 'running'),
  );
  const all = [
    {
      text: `${colors.bold(escapeControls(pipeline))}  ${formatElapsedTime(startedAt, nowMs)}${paused}`,
      isQuiet: false,
    },
    ...lines,
    ...others.map((wait) => ({ text: `  ${waitLine(wait, nowMs)}`, isQuiet: false })),
  ];
  return limitLinesByHidingInactive(all, height);
}

interface Line {
  readonly text: string;
  /** Whether the stage has ended or not started. */
  readonly isQuiet: boolean;
}

/** Prefers running stages if there are too many lines. */
function limitLinesByHidingInactive(lines: readonly Line[], height: number): string[] {
  if (lines.length <= height) return lines.map(({ text }) => text);
  const busy = lines.filter(({ isQuiet }) => !isQuiet).slice(0, height - 1);
  return [...busy.map(({ text }) => text), colors.dim(`  and ${lines.length - busy.length} more`)];
}

const MARKS = {
  pending: colors.dim('·'),
  running: colors.cyan('>'),
  completed: colors.green('✓'),
  failed: colors.red('✗'),
  skipped: colors.dim('-'),
} as const;

function stageLine(
  { name, kind, agentId, status, startedAt, endedAt, error, phases }: LiveStage,
  nowMs: number,
): string {
  const who = agentId === undefined ? kind : `${kind} ${escapeControls(agentId)}`;
  const took =
    startedAt === undefined
      ? ''
      : `  ${formatElapsedTime(startedAt, endedAt === undefined ? nowMs : Date.parse(endedAt))}`;
  const why = error === undefined ? '' : `  ${escapeControls(error)}`;
  const shown =
    status === 'running'
      ? phases.map(({ phase, since: from }, index) => {
          const next = phases[index + 1];
          return `${phase} ${formatElapsedTime(from, next === undefined ? nowMs : Date.parse(next.since))}`;
        })
      : [];
  return `${MARKS[status]} ${escapeControls(name)} ${colors.dim(`(${who})`)}${took}${why}${shown.length === 0 ? '' : colors.dim(`  ${shown.join(', ')}`)}`;
}

function waitLine({ title, people, until, isOverdue }: ShownWait, nowMs: number): string {
  const whom = people.length === 0 ? '' : ` for ${people.map(escapeControls).join(', ')}`;
  const left = until === undefined ? '' : `, ${formatDuration(Date.parse(until) - nowMs)} left`;
  return colors.yellow(`waiting${whom}${isOverdue === true ? ', overdue' : left}: ${escapeControls(title)}`);
}

function formatElapsedTime(iso: string, nowMs: number): string {
  return formatDuration(nowMs - Date.parse(iso));
}

/** Sorts `stages[2]` before `stages[10]`, and after the contents of `stages[1]`. */
function compareStagePaths(a: LiveStage, b: LiveStage): number {
  return a.path.localeCompare(b.path, 'en', { numeric: true });
}
