import type { DispatchOutcome } from '../../contract/dispatch/dispatch.ts';
import { groupUnknowns, type UnknownGroup } from '../../policy/call/unknown-groups.ts';
import { escapeControls, toEscapedJson } from '../../values/plain-text.ts';
import { shortenId } from '../ids.ts';
import { colors, formatFields } from '../output.ts';

const OUTCOMES = 'happened|did-not-happen';

/** Formats the unknown outcomes that block an agent. Returns an empty text without any. */
export function formatBlocking(rows: readonly DispatchOutcome[]): string {
  return rows
    .filter(({ blockedAt }) => blockedAt !== undefined)
    .map((row) =>
      formatBlock(`Did it happen? ${describeAction(row)}`, [
        ['agent', `${row.agent} wants to make this call again`],
        ['error', row.error],
        ['answer', `mandate reconcile ${shortenId(row.draftId)} ${OUTCOMES}`],
      ]),
    )
    .join('\n\n');
}

/** Formats the unknown outcomes of actions in runs. Returns an empty text without any. */
export function formatRunUnknowns(rows: readonly DispatchOutcome[]): string {
  const actions = rows.filter(({ status, tool }) => status === 'needs_reconciliation' && tool === undefined);
  if (actions.length === 0) return '';
  return formatBlock('Needs an operator. Did it happen?', [
    ...actions.map((row) => [shortenId(row.draftId), `${describeAction(row)} (run ${row.run})`] as const),
    ['answer', `mandate reconcile ID ${OUTCOMES}`],
  ]);
}

/** Formats the approved actions that a restore holds. Returns an empty text without any. */
export function formatHeld(rows: readonly DispatchOutcome[]): string {
  const held = rows.filter(({ status, blockedAt }) => status === 'approved' && blockedAt === undefined);
  if (held.length === 0) return '';
  return formatBlock('Approved, but on hold. Did it happen before the backup was restored?', [
    ...held.map((row) => [shortenId(row.draftId), `${describeAction(row)} (${row.agent})`] as const),
    ['answer', `mandate reconcile ID ${OUTCOMES}`],
  ]);
}

/** Formats all unknown outcomes, those with the same agent, tool and error together. */
export function formatUnknowns(rows: readonly DispatchOutcome[]): string {
  const groups = groupUnknowns(rows).map((group) => formatGroup(group, rows));
  return [formatBlocking(rows), ...groups].filter((text) => text !== '').join('\n\n') || 'No unknown outcomes.';
}

function formatGroup({ agent, tool, error, ids, advice }: UnknownGroup, rows: readonly DispatchOutcome[]): string {
  const members = rows.filter(({ draftId }) => ids.includes(draftId));
  const alike = ids.length > 1 ? ` --alike ${ids.length}` : '';
  return formatBlock(`${tool} of ${agent}`, [
    ['error', error || undefined],
    ...members.map(
      (row) => [row.draftId, `${describeAction(row)}${row.tool === undefined ? ` in ${row.run}` : ''}`] as const,
    ),
    ['answer', `mandate reconcile ${shortenId(ids[0] ?? '')} ${OUTCOMES}${alike}`],
    ['avoid', advice],
  ]);
}

function describeAction({ title, kind, target = {} }: DispatchOutcome): string {
  return title ?? (Object.keys(target).length === 0 ? kind : toEscapedJson(target));
}

function formatBlock(heading: string, rows: readonly (readonly [string, string | undefined])[]): string {
  const lines = formatFields(rows.map(([label, text]) => [`  ${escapeControls(label)}`, text && escapeControls(text)]));
  return `${colors.bold(escapeControls(heading))}\n${lines}`;
}
