import { escapeControls } from '../../values/plain-text.ts';
import { colors } from '../output.ts';
import { wrapList, fitText } from '../wrap-text.ts';
import type { Diagnosis } from './diagnosis.ts';

// Every installation has these checks. The others confirm something that the user has set up, so they keep their line.
const ROUTINE = new Set([
  'settings',
  'data folder',
  'namespace',
  'standalone activities',
  'search attributes',
  'role worker',
  'role executor',
  'role agents',
  'temporal program',
  'database',
  'retention',
  'executor',
  'draft key',
  'channels',
  'deliveries',
  'trust',
]);

/** Formats problems first, then warnings, then what is fine. Without `all`, routine checks are only named. */
export function formatFindings(findings: readonly Diagnosis[], all: boolean): string {
  const withStatus = (wanted: Diagnosis['status']): Diagnosis[] => findings.filter(({ status }) => status === wanted);
  const [failures, warnings, passed] = [withStatus('fail'), withStatus('warn'), withStatus('ok')];
  const brief = all ? [] : passed.filter(({ check, unused }) => unused === true || ROUTINE.has(check));
  const [routine, unused] = [brief.filter((each) => !each.unused), brief.filter((each) => each.unused)];
  return [
    [summarize(failures.length, warnings.length)],
    [...failures, ...warnings].map(formatFinding),
    passed.filter((each) => !brief.includes(each)).map(formatFinding),
    [
      ...listNames('Passed:     ', routine),
      ...listNames('Not set up: ', unused),
      ...(brief.length === 0 ? [] : ['Show the details with: mandate doctor --all']),
    ],
  ]
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n');
}

function summarize(failures: number, warnings: number): string {
  const count = (amount: number, noun: string): string => `${amount || 'No'} ${noun}${amount === 1 ? '' : 's'}`;
  return colors.bold(`${count(failures, 'problem')}${warnings === 0 ? '' : `, ${count(warnings, 'warning')}`}.`);
}

function formatFinding({ check, status, detail, todo }: Diagnosis): string {
  const mark = { ok: colors.green('ok  '), warn: colors.yellow('warn'), fail: colors.red('fail') }[status];
  const fix = todo === undefined ? '' : `\n${fitText('      fix: ', escapeControls(todo))}`;
  return fitText(`${mark}  ${check.padEnd(18)}  `, escapeControls(detail)) + fix;
}

function listNames(label: string, findings: readonly Diagnosis[]): string[] {
  const names = findings.map(({ check }) => check);
  return names.length === 0 ? [] : [wrapList(label, names)];
}
