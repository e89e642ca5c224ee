import type { Proposal } from './types.ts';

// Temporal rejects a summary of more than 400 bytes, including encryption. A character takes up to four.
const MAX_CHARACTERS = 80;

/**
 * Labels a proposal in the Temporal UI. The kind's own title isn't available in a workflow. A model wrote the action,
 * so it may have any shape.
 */
export function summarizeProposal({ title, action }: Proposal<unknown>): string {
  const { kind, target, payload } = Object(action) as Record<string, unknown>;
  const values = [target, payload].flatMap((part) => Object.entries(Object(part) as object));
  const details = values.map(([name, value]) => `${name}: ${toLabel(value)}`).join(', ');
  return toSummary(typeof title === 'string' ? title : `${toLabel(kind)} (${details})`);
}

export function summarizeRead(tool: unknown): string {
  return toSummary(`read ${toLabel(tool)}`);
}

function toSummary(text: string): string {
  // JSON needs six bytes for a control character or a lone surrogate.
  const line = text.slice(0, 1_000).replace(/[\p{Cc}\p{Cs}]+/gu, ' ');
  // The Temporal UI would render Markdown links and HTML.
  const characters = Array.from(line.replace(/[\\<]|\](?=\()/g, '\\$&'));
  return characters.slice(0, MAX_CHARACTERS).join('') + (characters.length > MAX_CHARACTERS ? '…' : '');
}

function toLabel(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}
