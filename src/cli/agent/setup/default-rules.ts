/** Returns the rules file that `mandate init` creates, which starts from the built-in rules. */
export function createDefaultRulesText(isShadow: boolean): string {
  return `# Rules for coding agents in this repository. Your lines come before the built-in rules, and the first matching line
# decides. Without a match, commands run, and wrapped MCP tools that change something ask.
# Test a call with: mandate judge 'COMMAND'
extends: built-in
${`mode: ${isShadow ? 'shadow' : 'enforce'}`.padEnd(30)} # shadow: record only

# A line is a command, a built-in rule, an MCP tool (tool:) or a file (write:).
deny:                          # at once
  # - write: '*.lock'

ask:                           # a person decides
  # - skip-checks
  # - run: npm run release
  #   because: it creates the release tag

allow:
  # - npm run db:reset
`;
}
