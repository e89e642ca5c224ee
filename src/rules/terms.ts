import { omitUndefined } from '../values/omit-undefined.ts';
import { toApprovers, type LineTerms } from '../judge/terms.ts';
import { LineFault, parseNames, parseSeconds, type Fields } from './fields.ts';

/** The fields of a line that say who decides, and how. */
export const TERMS = ['approvers', 'quorum', 'deadline', 'editable'];

export function parseTerms(entry: Fields, fileApprovers: readonly string[] | undefined): LineTerms {
  const { quorum, deadline } = entry;
  const [approvers, editable] = [parseNames(entry['approvers']), parseNames(entry['editable'])];
  if ('approvers' in entry && !approvers?.every((name) => /^(?!group:\s*$)\S/.test(name)))
    throw new LineFault('"approvers" must be a list of user IDs and groups, such as [ana, group:finance]', 'approvers');
  if ('editable' in entry && editable === undefined)
    throw new LineFault('"editable" must be a list of argument names, such as [amount]', 'editable');
  return omitUndefined({
    approvers: approvers && toApprovers(approvers),
    quorum: quorum === undefined ? undefined : parseQuorum(quorum, approvers ?? fileApprovers),
    timeoutSeconds: deadline === undefined ? undefined : parseSeconds(deadline, 'deadline'),
    editable,
  });
}

function parseQuorum(value: unknown, approvers: readonly string[] | undefined): number {
  if (typeof value !== 'number' || !Number.isInteger(value) || value < 1)
    throw new LineFault('"quorum" must be a positive integer', 'quorum');
  const hasGroup = toApprovers(approvers ?? []).some((each) => 'group' in each);
  if (!hasGroup && value > Math.max(new Set(approvers).size, 1))
    throw new LineFault(`"quorum" is ${value}, but "approvers" names fewer people; add people or a group`, 'quorum');
  return value;
}
