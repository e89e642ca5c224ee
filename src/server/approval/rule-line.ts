import type { InboxItem } from '../../contract/approval/request.ts';
import type { Store } from '../../store/open.ts';

/** Returns the context of a call with its deciding line. Hooks name only its number, so it is read from their rules. */
export async function addLineText(
  { context }: InboxItem,
  { rules }: Pick<Store, 'rules'>,
): Promise<InboxItem['context']> {
  const { line, rulesVersion, lineText } = context;
  if (lineText !== undefined || typeof line !== 'number' || typeof rulesVersion !== 'string') return context;
  // The rules of a hook on another machine may not be stored.
  const text = await rules.getText(rulesVersion).catch(() => '');
  const [first = '', ...rest] = text.split(/\r?\n/).slice(line - 1);
  const indent = first.search(/\S/);
  if (indent === -1) return context;
  const end = rest.findIndex((each) => each.search(/\S/) <= indent);
  const lines = [first, ...(end === -1 ? rest : rest.slice(0, end))];
  return { ...context, lineText: lines.map((each) => each.slice(indent)).join('\n') };
}
