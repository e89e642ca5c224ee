const MINIMUMS = { 'AI SDK': '5.0', '@langchain/core': '0.3.58', '@openai/agents': '0.3' } as const;

export function adviseUpgrade(framework: keyof typeof MINIMUMS): string {
  return (
    `Use ${framework} ${MINIMUMS[framework]} or newer, or govern the plain function that the tool calls, ` +
    'and pass it { session, callId, signal }.'
  );
}
