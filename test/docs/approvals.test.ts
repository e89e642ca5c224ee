import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { ApprovalRequest } from '../../src/contract/approval/request.ts';
import { ApprovalRule, OnTimeout } from '../../src/contract/approval/terms.ts';
import { MinimumApprovalRules, WrittenRule } from '../../src/policy/approval/approval-rules.ts';
import { firstCells, tablesOf } from './tables.ts';

const read = (name: string) => readFile(new URL(`../../docs/reference/${name}.md`, import.meta.url), 'utf8');
const page = (await read('approvals')) + (await read('approval-rules'));
const tables = tablesOf(page);

interface Schema {
  readonly properties: Readonly<Record<string, { readonly default?: unknown }>>;
  readonly required?: readonly string[];
}

describe('the pages about requests and approval rules', () => {
  it.each([
    ['Request fields', ApprovalRequest],
    ['Quorum and veto', ApprovalRule],
    ['Approval rules', WrittenRule],
  ])('list every field of "%s" with its default', (title, part) => {
    const listed = (tables.get(title) ?? []).map((cells) => `${cells[0]} ${cells[2]}`);

    expect(new Set(listed)).toEqual(new Set(defaultsOf(part)));
  });

  it('show valid approval rules', () => {
    const [, example = ''] = /```yaml\n(approvals:\n  rules:.*?)```/s.exec(page) ?? [];
    const { approvals } = parse(example) as { readonly approvals: { readonly rules: unknown } };

    expect(MinimumApprovalRules.safeParse(approvals.rules)).toMatchObject({ success: true });
  });

  it('describe every value of onTimeout', () => {
    expect(new Set(firstCells(tables.get('Deadlines')))).toEqual(new Set(OnTimeout.options));
  });
});

function defaultsOf(part: z.ZodType): string[] {
  const { properties, required = [] } = z.toJSONSchema(part, {
    io: 'input',
    unrepresentable: 'any',
  }) as unknown as Schema;
  return Object.entries(properties).map(([field, about]) => {
    // No limit is no JSON.
    if (about.default !== undefined && about.default !== null) {
      const shown = typeof about.default === 'string' ? about.default : JSON.stringify(about.default);
      return `\`${field}\` \`${shown}\``;
    }
    return `\`${field}\` ${required.includes(field) ? 'required' : '-'}`;
  });
}
