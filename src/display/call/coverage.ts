// `extends: built-in` looks as if it protected every tool, so each place that shows or tests rules says what it covers.

export const BUILT_IN_COVERAGE =
  "Built-in rules cover coding agents, wrapped MCP servers and the MCP tools of runs, but not your own agent's tools or Temporal activities.";

export const OWN_TOOL_COVERAGE = `${BUILT_IN_COVERAGE} Those are only checked against rules that match the tool's name.`;

export const RUN_TOOL_COVERAGE = 'The built-in rules apply to MCP tools as well.';
