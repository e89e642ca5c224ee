import { createSdkMcpServer, query, tool } from '@anthropic-ai/claude-agent-sdk';
import { getActionId, govern, pauseHook } from 'mandate/tools';
import { aborting, options, pay, readState, Refund, report, saveState, scenario } from './shop.mts';

const refund = tool(
  'refund',
  'Refunds an order.',
  Refund.shape,
  async (input, extra) => ({ content: [{ type: 'text', text: JSON.stringify(pay(input, getActionId(extra))) }] }),
  { alwaysLoad: true },
);
const tools = govern([refund], options);
const env = {
  PATH: process.env['PATH'],
  HOME: process.cwd(),
  ANTHROPIC_BASE_URL: scenario.modelUrl,
  ANTHROPIC_API_KEY: 'made-up',
  CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: '1',
  DISABLE_AUTOUPDATER: '1',
};

await report(async () => {
  let isPaused = false;
  for await (const message of query({
    prompt: scenario.resume ? 'Continue.' : 'Refund.',
    options: {
      env,
      tools: [],
      settingSources: [],
      mcpServers: { shop: createSdkMcpServer({ name: 'shop', tools }) },
      allowedTools: ['mcp__shop__refund'],
      abortController: aborting,
      ...(scenario.pause && { hooks: { PreToolUse: [{ matcher: 'mcp__shop__.*', hooks: [pauseHook(tools)] }] } }),
      ...(scenario.resume && { resume: readState() }),
    },
  })) {
    if (message.type !== 'result') continue;
    isPaused ||= message.stop_reason === 'tool_deferred';
    saveState(message.session_id);
  }
  return { isPaused };
});
