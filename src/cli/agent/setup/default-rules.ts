import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { RULES_FILE } from '../../../judge/project.ts';
import { readRulesSchema, SCHEMA_COMMENT, SCHEMA_FILE } from '../../rules/schema-file.ts';
import type { PlannedFile } from './installation.ts';

/** Returns the first rules file of a project, and the copy of the schema that it names. */
export function planDefaultRules(project: string, isShadow: boolean): PlannedFile[] {
  const rules = { file: join(project, RULES_FILE), before: undefined, after: createDefaultRulesText(isShadow) };
  const schema = { file: join(project, SCHEMA_FILE), before: undefined, after: readRulesSchema() };
  return existsSync(schema.file) ? [rules] : [rules, schema];
}

/** Returns the rules file that `mandate init` creates, which starts from the built-in rules. */
export function createDefaultRulesText(isShadow: boolean): string {
  return `${SCHEMA_COMMENT}
# Rules for coding agents in this repository. Order doesn't matter: deny always wins, and ask applies unless an allow
# rule is a special case of it. If no rule matches, commands run, and wrapped MCP tools need approval unless read-only.
# Test a call with: mandate judge 'COMMAND'
version: 2
extends: built-in
${`mode: ${isShadow ? 'shadow' : 'enforce'}`.padEnd(30)} # shadow: record only

# Each rule matches a command, a built-in rule, an MCP tool (tool:) or a file (write: or read:).
deny:                          # never runs
  # - write: '*.lock'
  # - read: .env

ask:                           # needs approval
  # - skip-checks
  # - run: npm run release
  #   because: it creates the release tag

allow:
  # - npm run db:reset

tests:                         # run them with: mandate rules
  - { run: git status, expect: allow }
  - { run: git push --force origin main, expect: deny }
  # - { read: .env, expect: deny }
`;
}
