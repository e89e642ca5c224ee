import type { Config } from '../../config/config.ts';
import { quoteForShell } from '../../values/plain-text.ts';
import { hasAccessToWorkersStore, withOptionalStore } from '../access/store.ts';
import { usageError } from '../errors.ts';

/** Throws if the database has people, but an approver is none of them, because the review would reach nobody. */
export async function requireApprovers(approvers: readonly string[], config: Config): Promise<void> {
  if (approvers.length === 0 || !hasAccessToWorkersStore(config)) return;
  const known = (await withOptionalStore(config, ({ principals }) => principals.list())) ?? [];
  const people = known.filter(({ kind, disabledAt }) => kind === 'person' && disabledAt === null).map(({ id }) => id);
  const given = approvers.find((id) => !people.includes(id));
  if (people.length === 0 || given === undefined) return;
  throw usageError(`--approver ${given} is not an active user.`, {
    field: 'approver',
    given,
    allowed: people,
    hint: `List the users with "mandate people", or add this one: mandate people add ${quoteForShell(given)}`,
  });
}
