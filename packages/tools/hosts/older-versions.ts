const MINIMUMS = { 'AI SDK': '5.0', '@langchain/core': '0.3.58' } as const;

export function refuseVersion(tool: string, framework: keyof typeof MINIMUMS): TypeError {
  return new TypeError(
    `govern: ${tool} needs ${framework} ${MINIMUMS[framework]} or newer. Upgrade it, or govern the plain function ` +
      'that the tool calls, and pass it { session, callId, signal }.',
  );
}
