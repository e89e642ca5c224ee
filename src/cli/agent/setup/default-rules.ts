/** Returns the rules file that `mandate init` creates, which starts from the built-in rules. */
export function createDefaultRulesText(isShadow: boolean): string {
  return `# Rules for coding agents in this repository. In any order: deny always wins, and ask applies unless an allow line is
# a special case of it. Without a match, commands run, and wrapped MCP tools that change something ask.
# Test a call with: mandate judge 'COMMAND'
version: 2
extends: built-in
${`mode: ${isShadow ? 'shadow' : 'enforce'}`.padEnd(30)} # shadow: record only

# A line is a command, a built-in rule, an MCP tool (tool:) or a file (write: or read:).
deny:                          # at once
  # - write: '*.lock'
  # - read: .env

ask:                           # a person decides
  # - skip-checks
  # - run: npm run release
  #   because: it creates the release tag

allow:
  # - npm run db:reset
`;
}
