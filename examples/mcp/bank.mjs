// An ordinary MCP server. It knows nothing about Mandate.
import { McpServer } from '@modelcontextprotocol/server';
import { serveStdio } from '@modelcontextprotocol/server/stdio';
import { z } from 'zod';

let balance = 1000;
const say = (text) => ({ content: [{ type: 'text', text }] });

serveStdio(() => {
  const server = new McpServer({ name: 'bank', version: '1.0.0' });
  server.registerTool('balance', { annotations: { readOnlyHint: true } }, () => say(`Balance: ${balance}`));
  server.registerTool('pay', { inputSchema: z.object({ to: z.string(), amount: z.number() }) }, ({ to, amount }) => {
    balance -= amount;
    return say(`Paid ${amount} to ${to}`);
  });
  return server;
});
