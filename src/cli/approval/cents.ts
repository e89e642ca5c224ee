// `--edit` takes the tool's unit. An approver who sees 249.00 EUR and types `amount=60` would pay 0.60 EUR.
import type { InboxItem } from '../../client.ts';
import { readExactPlan } from '../../contract/agent/exact-plan.ts';
import { readNamedValue } from '../../policy/approval/edit-paths.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { explainCents } from '../../values/typed-money.ts';
import { normalizeTyped } from '../../values/typed-number.ts';
import { askYesOrNo } from '../confirm.ts';
import { usageError } from '../errors.ts';
import { splitEditOptions } from './edits.ts';

type Request = Pick<InboxItem, 'action' | 'inCents'>;

interface CentsEdit {
  readonly field: string;
  readonly before: unknown;
  readonly typed: string;
}

/** Returns the edits of amounts in cents. Refuses `amount=100.00`, for which the tool would pay 1.00. */
export function parseCentsEdits(editOptions: readonly string[] | undefined, request: Request): CentsEdit[] {
  const amounts = mapCentsFields(request);
  const edits = splitEditOptions(editOptions)
    .filter(([field]) => amounts.has(field))
    .map(([field, text]) => ({ field, before: amounts.get(field), typed: text.trim() }));
  const decimal = edits.find(({ typed }) => /\d[.,](?:0+|-+)$/.test(normalizeTyped(typed)));
  if (decimal === undefined) return edits;
  const { field, typed } = decimal;
  throw usageError(`--edit ${escapeControls(`${field}: ${typed}`)} has decimals. ${explainCents(undefined)}`, {
    field: 'edit',
    given: `${field}=${typed}`,
  });
}

/** Asks a person at a terminal whether they meant cents. A script's author has chosen the unit. */
export async function confirmCentsEdits(edits: readonly CentsEdit[]): Promise<void> {
  if (edits.length === 0 || !process.stdin.isTTY) return;
  const changes = edits.map(({ field, before, typed }) => `${field} from ${String(before)} to ${typed}`);
  const question = `Amounts are in the currency's smallest unit, such as cents. Change ${changes.join(', and ')}?`;
  if (await askYesOrNo(`${escapeControls(question)} [y/N] `, false)) return;
  throw usageError(`Nothing was approved. ${explainCents(undefined)}`, { field: 'edit' });
}

/** Returns the current amounts by their names in `--edit`, which begin with the step's number in a plan. */
function mapCentsFields(request: Request): Map<string, unknown> {
  const steps = readExactPlan(request.action)?.steps ?? [];
  const list = ({ action, inCents = [] }: Request, prefix = ''): [string, unknown][] =>
    inCents.map((path) => [prefix + path, readNamedValue(action.payload, path)]);
  return new Map([...list(request), ...steps.flatMap((step, index) => list(step, `${index + 1}.`))]);
}
