import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { RULES_FILE } from '../../../judge/project.ts';
import { SCHEMA_COMMENT, SCHEMA_FILE } from '../../rules/schema-file.ts';
import type { PlannedFile } from './installation.ts';

/** Returns the first rules file of a project. It points editors to the project's copy of the schema, if there is one. */
export function planDefaultRules(project: string, isShadow: boolean): PlannedFile[] {
  const heading = existsSync(join(project, SCHEMA_FILE)) ? `${SCHEMA_COMMENT}\n` : '';
  return [{ file: join(project, RULES_FILE), before: undefined, after: heading + createDefaultRulesText(isShadow) }];
}

/** Returns the rules file that `mandate init` creates, which starts from the built-in rules. */
export function createDefaultRulesText(isShadow: boolean): string {
  return `# Rules for coding agents in this repository. Order doesn't matter: deny always wins, and ask applies unless an allow
# rule is a special case of it. If no rule matches, commands run, and wrapped MCP tools need approval unless read-only.
# Test a call with: mandate judge 'COMMAND'
version: 2
extends: built-in
mode: ${isShadow ? 'shadow' : 'enforce'} # shadow: record only

# Each rule matches a command, a built-in rule, an MCP tool (tool:) or a file (write: or read:).

# These calls never run.
deny:
  # - write: "*.lock"
  # - read: .env

# These calls need approval.
ask:
  # - skip-checks
  # - run: npm run release
  #   because: it creates the release tag

allow:
  # - npm run db:reset

# Run the tests with: mandate rules
tests:
  - { run: git status, expect: allow }
  - { run: git push --force origin main, expect: deny }
  # - { read: .env, expect: deny }
`;
}
