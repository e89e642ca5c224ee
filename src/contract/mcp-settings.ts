import { CODING_CLIENTS, listClientsWith } from './coding-clients.ts';

/** The editors whose servers `mandate mcp wrap` knows, beside those of coding clients. */
export const MCP_EDITORS = [
  { client: 'cursor', files: ['.cursor/mcp.json'], field: 'mcpServers' },
  { client: 'vscode', files: ['.vscode/mcp.json'], field: 'servers' },
] as const;

/** The files of a project that may have wrapped servers. */
export const MCP_SETTINGS: readonly string[] = [
  ...listClientsWith('mcp').flatMap((client) => CODING_CLIENTS[client].mcp.files),
  ...MCP_EDITORS.flatMap(({ files }) => files),
];

/** In the stored settings of a server, these stand for the project's folder and its name, which may change. */
export const PROJECT_PATH = '${project.path}';
export const PROJECT_NAME = '${project.name}';
/** Stands for a `$` that begins no variable. */
export const DOLLAR_SIGN = '${dollar.sign}';
