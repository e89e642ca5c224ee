/** Only for people. The model reads the other texts too. */
export const IF_STATELESS =
  'If the server remembers nothing between calls, an operator can set "stateless: true" for it.';

export function explainLostSession(server: string): string {
  return `The session with the MCP server ${server} has ended, and the server has forgotten what the earlier calls opened or selected. This call may depend on that, so it wasn't sent.`;
}

export function explainPassedOverStep(server: string, step: number): string {
  return `Step ${step} had already run elsewhere, so it didn't run in this plan's session with the MCP server ${server}. This call may depend on what that step opens or selects, so it wasn't sent.`;
}

export function explainLostReadSession(server: string): string {
  return `Your session with the MCP server ${server} has ended, and the server has forgotten what your earlier calls opened or selected. Your next call starts a new session, so repeat those calls first if you need them.`;
}

export function describeSessions(servers: readonly string[], isPlanning: boolean): string {
  const sessions = `No session on ${servers.join(', ')} carries over`;
  const loss = 'The server forgets which page or account was selected, and ends any open transaction.';
  if (!isPlanning) return `${sessions} from an earlier turn or plan. ${loss}`;
  return `${sessions} between plans, or between a plan and your reads. ${loss} If a step needs such a selection, an earlier step of the same plan must make it, even if that step has run before.`;
}
