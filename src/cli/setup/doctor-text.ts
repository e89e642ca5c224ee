import { escapeControls } from '../../values/plain-text.ts';
import { colors, joinParagraphs } from '../output.ts';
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
  'role models',
  'temporal program',
  'database',
  'retention',
  'executor',
  'draft key',
  'encryption',
  'channels',
  'deliveries',
  'trust',
]);

// Scripts read the names in `--json`, so these only change in the text.
const LABELS: ReadonlyMap<string, string> = new Map([
  ['temporal program', 'Temporal CLI'],
  ['kinds', 'action kinds'],
  ['web hooks', 'webhooks'],
  ['mail out', 'outgoing email'],
  ['mail in', 'incoming email'],
]);

/** Puts problems last, where they stay on screen. Without `all`, routine checks are only named. */
export function formatFindings(findings: readonly Diagnosis[], all: boolean): string {
  const skipped = findings.filter((each) => each.skipped);
  const performed = findings.filter((each) => !each.skipped);
  const withStatus = (wanted: Diagnosis['status']): Diagnosis[] => performed.filter(({ status }) => status === wanted);
  const [failures, warnings, passed] = [withStatus('fail'), withStatus('warn'), withStatus('ok')];
  const brief = all ? [] : passed.filter(({ check, unused }) => unused === true || ROUTINE.has(check));
  const routine = brief.filter((each) => !each.unused);
  const unused = brief.filter((each) => each.unused);
  return joinParagraphs(
    [
      ...listNames('Passed:     ', routine),
      ...listNames('Not set up: ', unused),
      ...listNames('Skipped:    ', skipped),
      ...(brief.length === 0 ? [] : ['For details, run: mandate doctor --all']),
    ],
    passed.filter((each) => !brief.includes(each)).map(formatFinding),
    [...warnings, ...failures].map(formatFinding),
    [summarize(failures.length, warnings.length)],
  );
}

function summarize(failures: number, warnings: number): string {
  const count = (amount: number, noun: string): string => `${amount || 'No'} ${noun}${amount === 1 ? '' : 's'}`;
  return colors.bold(`${count(failures, 'problem')}${warnings === 0 ? '' : `, ${count(warnings, 'warning')}`}.`);
}

function formatFinding({ check, status, detail, todo }: Diagnosis): string {
  const mark = { ok: colors.green('ok  '), warn: colors.yellow('warn'), fail: colors.red('fail') }[status];
  const fix = todo === undefined ? '' : `\n${fitText('      fix: ', escapeControls(todo))}`;
  return fitText(`${mark}  ${getLabel(check).padEnd(18)}  `, escapeControls(detail)) + fix;
}

function listNames(label: string, findings: readonly Diagnosis[]): string[] {
  const names = findings.map(({ check }) => getLabel(check));
  return names.length === 0 ? [] : [wrapList(label, names)];
}

function getLabel(check: string): string {
  return LABELS.get(check) ?? check;
}
